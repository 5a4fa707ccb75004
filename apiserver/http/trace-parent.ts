// Parses the `traceparent` and `tracestate` headers. A malformed header is treated as absent (W3C
// Trace Context §3.2).
import type { IncomingHttpHeaders } from 'node:http';
import type { TraceParent } from '../../store/index.ts';

/** Matches version-traceId-spanId-flags. Later versions may append further fields. */
const traceParentPattern = /^([\da-f]{2})-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})(-.*)?$/;
const isZero = (hex: string): boolean => /^0+$/.test(hex);
const sampledFlag = 1;
/** The standard does not require a longer tracestate to be propagated (§3.3.1.5). */
const maxStateLength = 512;

export function parseTraceParent(headers: IncomingHttpHeaders): TraceParent | undefined {
  const { traceparent, tracestate } = headers;
  if (typeof traceparent !== 'string') return undefined;
  const [, version, traceId = '', spanId = '', flags = '', extraFields] =
    traceParentPattern.exec(traceparent) ?? [];
  if (version === undefined || version === 'ff' || (version === '00' && extraFields !== undefined))
    return undefined;
  if (isZero(traceId) || isZero(spanId)) return undefined;
  const isSampled = (Number.parseInt(flags, 16) & sampledFlag) !== 0;
  return { traceId, spanId, isSampled, state: parseTraceState(tracestate) };
}

const parseTraceState = (header: string | readonly string[] | undefined): string => {
  const state = typeof header === 'string' ? header : (header ?? []).join(',');
  return state.length <= maxStateLength ? state : '';
};
