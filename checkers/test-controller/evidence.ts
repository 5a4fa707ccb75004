// Describes what a controller did, for findings and diagnoses.
import { summarizeByCount } from '../../cluster/test-controls/diagnosis.js';
import { isRejected, writeVerbs } from '../../cluster/test-controls/match.js';
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { matchesPattern } from '../../runtime/wildcard.js';
import { formatKey } from './normalize.js';
import type { Run } from './run.js';
import type { Evidence } from './types.js';

const maxRequests = 8;
const maxLogLines = 30;
/** The number of errors that are shown although they precede the last requests or log lines. */
const maxEarlierErrors = 3;
const maxFocusedWrites = 6;

/** The last alternative is klog's prefix for errors. */
export const isErrorLine = (line: string): boolean =>
  /(?:error|exception|panic|fatal)\b|^[EF]\d{4} /i.test(line);

/** Removes the times, IDs and other numbers that differ between two occurrences of a message. */
export const shapeOfLine = (line: string): string =>
  line.replace(/\w*\d[\w-]*/g, '0').slice(0, 300);

/** Keeps only the innermost frame of each stack trace of Go, Node.js and Java, and none of Python. */
export function withoutStackFrames(lines: readonly string[]): string[] {
  const isGoLocation = (line = ''): boolean => /^\t\S+\.(?:go|s):\d+/.test(line);
  const isPythonLocation = (line = ''): boolean => /^\s+File ".*", line \d+/.test(line);
  const isAt = (line = ''): boolean => /^\s+at /.test(line);
  return lines.filter((line, index) => {
    const [previous, next] = [lines[index - 1], lines[index + 1]];
    if (isGoLocation(line)) return !isGoLocation(lines[index - 2]);
    if (isAt(line)) return !isAt(previous);
    const isPythonSource =
      /^\s/.test(line) && (isPythonLocation(previous) || /^[\s^~]+$/.test(line));
    return !isGoLocation(next) && !isPythonLocation(line) && !isPythonSource;
  });
}

/** Reduces a JSON log line, which may have been cut off, to its level, message and error. */
export function condenseLine(line: string): string {
  const [level, message, error] = ['level', 'msg', 'err(?:or)?'].map(
    (key) => new RegExp(`"${key}": ?"((?:[^"\\\\]|\\\\.)*)`).exec(line)?.[1],
  );
  if (!line.startsWith('{') || level === undefined || message === undefined) return line;
  return `${level}: ${message}${error === undefined ? '' : `: ${error}`}`;
}

/** Returns text such as `patch Website/status default/shop`. */
export function describeRequest(record: RequestRecord): string {
  const { verb, kind, resource, subresource, namespace, generateName, path } = record;
  const name = record.name || (generateName === undefined ? '' : `${generateName}*`);
  const target = `${kind || resource || path}${subresource && `/${subresource}`}`;
  return `${verb} ${name === '' ? target : formatKey(target, namespace, name)}`;
}

function isNotable(record: RequestRecord): boolean {
  const { verb, code, changed, fault } = record;
  if (writeVerbs.includes(verb)) return changed !== false || fault !== undefined;
  // A stale view refuses streaming lists with 422.
  return isRejected(record) && code !== 404 && !(verb === 'watch' && code === 422);
}

function describeOutcome({ code, reason, fault }: RequestRecord, crashRuleId?: number): string {
  if (fault !== undefined && fault.id === crashRuleId)
    return 'committed, then the controller was killed';
  if (fault?.type === 'lost-response') return 'committed, but the response was lost';
  const note = fault?.type === 'hold' ? '(held)' : fault && '(injected)';
  return [code ?? 'no response', reason, note].filter(Boolean).join(' ');
}

/** Replaces each sequence of lines that are not kept with one line. */
function excerpt(
  lines: readonly string[],
  isKept: (index: number) => boolean,
  describeGap: (length: number) => string,
): string[] {
  const kept = [...lines.entries()].filter(([index]) => isKept(index));
  return kept.flatMap(([index, line], position) => {
    const length = index - (kept[position - 1]?.[0] ?? -1) - 1;
    return length === 0 ? [line] : [describeGap(length), line];
  });
}

/** Returns the last `count` lines, after the last errors that precede them. */
export function excerptLog(lines: readonly string[], count: number): string[] {
  const start = lines.length - count;
  const errors = lines
    .flatMap((line, index) => (index < start && isErrorLine(line) ? [index] : []))
    .slice(-maxEarlierErrors);
  return excerpt(
    lines,
    (index) => index >= start || errors.includes(index),
    () => '(…)',
  );
}

/**
 * Returns the last effective writes and rejections. Of the earlier ones, it keeps the one that met the
 * fault, the first distinct errors, and the first deletions and writes of the objects that differ.
 */
export function excerptRequests(
  records: readonly RequestRecord[],
  crashRuleId?: number,
  objects: readonly string[] = [],
): string[] {
  const notable = records.filter(isNotable);
  const lines = notable.map(
    (record) => `${describeRequest(record)}: ${describeOutcome(record, crashRuleId)}`,
  );
  const rejected = notable.map((record) => isRejected(record) && record.fault === undefined);
  const errors = [...new Set(lines.filter((_, index) => rejected[index]))]
    .slice(0, maxEarlierErrors)
    .map((line) => lines.indexOf(line));
  const differs = ({ kind, group, namespace, name }: RequestRecord): boolean =>
    [kind, `${kind}.${group}`].some((kindName) =>
      objects.some((key) => matchesPattern(key, formatKey(kindName, namespace, name))),
    );
  const effective = [...notable.entries()].filter(([, { changed }]) => changed === true);
  const focused = [
    ...effective.filter(([, { verb }]) => verb.startsWith('delete')).slice(0, maxFocusedWrites),
    ...effective.filter(([, record]) => differs(record)).slice(0, maxFocusedWrites),
  ].map(([index]) => index);
  const isKept = (index: number): boolean =>
    focused.includes(index) ||
    index >= lines.length - maxRequests ||
    errors.includes(index) ||
    notable[index]?.fault !== undefined;
  return excerpt(lines, isKept, (length) => `(${length} more)`);
}

/** Covers the requests after `afterId`, above all to `objects`, and the log without `startupLog`. */
export function collectEvidence(
  run: Run,
  afterId: number,
  objects: readonly string[] = [],
  startupLog: readonly string[] = [],
): Evidence {
  const startup = new Set(startupLog.map(shapeOfLine));
  const log = withoutStackFrames(run.controller.log).filter((it) => !startup.has(shapeOfLine(it)));
  return {
    requests: excerptRequests(run.requests(afterId), run.crashRuleId, objects),
    log: excerptLog(log.map(condenseLine), maxLogLines),
  };
}

/** Returns the last error in a log, such as a panic, or else its last line. */
export function findLastError(log: readonly string[]): string | undefined {
  const lines = withoutStackFrames(log).map(condenseLine);
  return lines.findLast(isErrorLine) ?? lines.at(-1);
}

/** Returns lines such as `40 x update Website/status default/shop: 200`. */
export const summarizeWrites = (run: Run, afterId: number): string[] =>
  summarizeByCount(
    run.requests(afterId).filter(isNotable),
    (record) => {
      const name = record.generateName === undefined ? record.name : '';
      return `${describeRequest({ ...record, name })}: ${record.code ?? 'no response'}`;
    },
    ({ message }) => (message === undefined ? '' : ` ${message}`),
  );
