// Describes what a controller did, for findings and diagnoses.
import { countedLines } from '../../apiserver/test-controls/diagnosis.js';
import { isRejected, writeVerbs } from '../../apiserver/test-controls/match.js';
import type { RequestRecord } from '../../apiserver/test-controls/types.js';
import { formatKey } from './normalize.js';
import { isBackground, type Run } from './run.js';

export interface Evidence {
  /** The last writes and rejected requests, oldest first. */
  readonly requests: readonly string[];
  readonly log: readonly string[];
}

const maxRequests = 8;

/** Returns text such as `patch Website/status default/shop`. */
function describeRequest(record: RequestRecord): string {
  const { verb, kind, resource, subresource, namespace, generateName, path } = record;
  const name = record.name || (generateName === undefined ? '' : `${generateName}*`);
  const target = `${kind || resource || path}${subresource && `/${subresource}`}`;
  return `${verb} ${name === '' ? target : formatKey(target, namespace, name)}`;
}

const isNotable = (record: RequestRecord): boolean =>
  !isBackground(record) &&
  (writeVerbs.includes(record.verb) || (isRejected(record) && record.code !== 404));

function describeOutcome({ code, reason, changed, fault }: RequestRecord): string {
  if (fault?.type === 'hold') return 'committed, then the controller was killed';
  if (fault?.type === 'lost-response') return 'committed, but the response was lost';
  const note = fault ? '(injected)' : changed === false ? '(no change)' : '';
  return [code ?? 'no response', reason, note].filter(Boolean).join(' ');
}

/** Covers the requests after `afterId`. The one that met the fault is always included. */
export function collectEvidence(run: Run, afterId: number): Evidence {
  const notable = run.requests(afterId).filter(isNotable);
  const omittedCount = Math.max(0, notable.length - maxRequests);
  const lineOf = (record: RequestRecord): string =>
    `${describeRequest(record)}: ${describeOutcome(record)}`;
  const faulted = notable.slice(0, omittedCount).filter(({ fault }) => fault !== undefined);
  const gap = omittedCount > faulted.length ? [`(${omittedCount - faulted.length} more)`] : [];
  return {
    requests: [...faulted.map(lineOf), ...gap, ...notable.slice(omittedCount).map(lineOf)],
    log: [...run.controller.log],
  };
}

/** Returns lines such as `40 x update Website/status default/shop: 200`. */
export const summarizeWrites = (run: Run, afterId: number): string[] =>
  countedLines(
    run.requests(afterId).filter((record) => isNotable(record) && record.changed !== false),
    (record) => {
      const name = record.generateName === undefined ? record.name : '';
      return `${describeRequest({ ...record, name })}: ${record.code ?? 'no response'}`;
    },
    ({ message }) => (message === undefined ? '' : ` ${message}`),
  );
