// Selects the requests and log lines that a report shows below a finding or an error. A controller
// can produce thousands of each, so the excerpts keep the last few, the errors, and the request
// that met the injected fault, as in `create Secret default/db: committed, then the controller was
// killed`. Stack traces and JSON log lines are shortened.
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import { summarizeByCount } from '../../../cluster/test-controls/diagnosis.ts';
import { isRejected, writeVerbs } from '../../../cluster/test-controls/match.ts';
import { uniqueBy } from '../../../runtime/collections/collections.ts';
import { matchesPattern } from '../../../runtime/text/wildcard.ts';
import { formatKey, type ObjectKey } from '../model/object-key.ts';
import type { Evidence } from '../model/types.ts';
import type { Run } from './run.ts';

const maxRequests = 8;
const maxLogLines = 30;
const maxShownLineLength = 500;
/** The number of errors that are shown although they precede the last requests or log lines. */
const maxEarlierErrors = 3;
/** Limits the earlier deletions, and the earlier writes to differing objects, for each verb and kind. */
const maxEarlierWritesPerKind = 6;

/** The last alternative is klog's prefix for errors, such as `E0102 `. */
export const isErrorLine = (line: string): boolean =>
  /(?:error|exception|panic|fatal)\b|^[EF]\d{4} /i.test(line);

const maxShapeLength = 300;

/**
 * Replaces each word that contains a digit, such as a time or an ID, so that two occurrences of a
 * message are equal: `retry 3 of web-7f9c` becomes `retry 0 of web-0`.
 */
export const shapeOfLine = (line: string): string =>
  line.replace(/\w*\d[\w-]*/g, '0').slice(0, maxShapeLength);

/** Matches a tab and a location such as `/src/main.go:42`. */
const isGoLocation = (line = ''): boolean => /^\t\S+\.(?:go|s):\d+/.test(line);
/** Matches a line such as `  File "main.py", line 42`. */
const isPythonLocation = (line = ''): boolean => /^\s+File ".*", line \d+/.test(line);
/** Node.js and Java print a frame as `at FUNCTION (LOCATION)`. */
const isAtFrame = (line = ''): boolean => /^\s+at /.test(line);

/** Keeps only the innermost frame of each stack trace of Go, Node.js and Java, and none of Python. */
export function withoutStackFrames(lines: readonly string[]): string[] {
  return lines.filter((line, index) => {
    const previous = lines[index - 1];
    // Go prints two lines for each frame, and starts with the innermost:
    //
    //   main.reconcile()      dropped, like every function
    //       /src/sync.go:42   kept
    //   main.main()           dropped
    //       /src/main.go:7    dropped, because another location is two lines above it
    const isGoFunction = isGoLocation(lines[index + 1]);
    if (isGoFunction) return false;
    if (isGoLocation(line)) return !isGoLocation(lines[index - 2]);
    // The first of consecutive `at` lines is the innermost frame.
    if (isAtFrame(line)) return !isAtFrame(previous);
    // A frame of Python has the location, the line of source, and perhaps marks such as `~~^^`.
    const isPythonSource = /^\s/.test(line) && isPythonLocation(previous);
    const isPythonMarks = /^\s[\s^~]*$/.test(line);
    return !isPythonLocation(line) && !isPythonSource && !isPythonMarks;
  });
}

/**
 * Recognizes a line of an object that is printed over several lines, such as `  code: 409,` or
 * `},`.
 */
const isPartOfDump = (line: string): boolean =>
  /^\s+(?:[\w$-]+|'[^']*'|"[^"]*"|\[[^\]]*\]|Symbol\([^)]*\)): /.test(line) ||
  /^\s*[[\]{}]+,?$/.test(line);

const toReadableLog = (lines: readonly string[]): string[] =>
  withoutStackFrames(lines)
    .filter((line) => !isPartOfDump(line))
    .map((line) => cutOffLine(condenseLine(line)));

export const cutOffLine = (line: string): string => line.slice(0, maxShownLineLength);

/** Returns the string after `"KEY":`, even if its closing quote is missing. */
const findJsonString = (line: string, keyPattern: string): string | undefined =>
  new RegExp(`"${keyPattern}": ?"((?:[^"\\\\]|\\\\.)*)`).exec(line)?.[1];

/** Reduces a JSON log line, which may have been cut off, to `LEVEL: MESSAGE: ERROR`. */
export function condenseLine(line: string): string {
  const level = findJsonString(line, 'level');
  const message = findJsonString(line, 'msg');
  const error = findJsonString(line, 'err(?:or)?');
  if (!line.startsWith('{') || level === undefined || message === undefined) return line;
  return `${level}: ${message}${error === undefined ? '' : `: ${error}`}`;
}

/** Like `condenseLine`, for a quotation inside a sentence. It also reads zap's console format. */
export function quoteLine(line: string): string {
  const [, level, message] = /^\S+\t([A-Za-z]+)\t([^{]*)/.exec(line) ?? [];
  const error = findJsonString(line, 'err(?:or)?');
  const parts = level === undefined ? [condenseLine(line)] : [level, message?.trim(), error];
  return cutOffLine(parts.filter(Boolean).join(': ').replaceAll('\t', ' ').replaceAll('\\"', '"'));
}

/** Returns text such as `patch Website/status default/shop`. */
export function describeRequest(record: RequestRecord): string {
  const { verb, kind, resource, subresource, namespace, generateName, path } = record;
  const name = record.name || (generateName === undefined ? '' : `${generateName}*`);
  const target = `${kind || resource || path}${subresource && `/${subresource}`}`;
  return `${verb} ${name === '' ? target : formatKey(target, namespace, name)}`;
}

/** A write is notable unless it had no effect, and a read only if it was rejected. */
function isNotable(record: RequestRecord): boolean {
  const { verb, code, changed, fault } = record;
  if (writeVerbs.includes(verb)) return changed !== false || fault !== undefined;
  // Two rejections say nothing about the controller: it is normal to look for an object that does
  // not exist yet, and the fault `stale-view` itself refuses streaming lists.
  const isNotFound = code === 404;
  const isRefusedStreamingList = verb === 'watch' && code === 422;
  return isRejected(record) && !isNotFound && !isRefusedStreamingList;
}

/** @param crashRuleId The fault rule that held a response while the controller was killed. */
function describeOutcome({ code, reason, fault }: RequestRecord, crashRuleId?: number): string {
  if (fault !== undefined && fault.id === crashRuleId)
    return 'committed, then the controller was killed';
  if (fault?.type === 'lost-response') return 'committed, but the response was lost';
  const status = [code ?? 'no response', reason].filter(Boolean).join(' ');
  if (fault === undefined) return status;
  return `${status} ${fault.type === 'hold' ? '(held)' : '(injected)'}`;
}

/** Returns the kept lines, each after a line such as `(3 more)` if there is a gap before it. */
function excerpt(
  lines: readonly string[],
  isKept: (index: number) => boolean,
  describeGap: (length: number) => string,
): string[] {
  const result: string[] = [];
  let gapLength = 0;
  for (const [index, line] of lines.entries()) {
    if (!isKept(index)) {
      gapLength += 1;
      continue;
    }
    if (gapLength > 0) result.push(describeGap(gapLength));
    result.push(line);
    gapLength = 0;
  }
  return result;
}

/** Returns the last `count` lines. Of the earlier lines, it keeps only the last few errors. */
export function excerptLog(lines: readonly string[], count: number): string[] {
  const start = lines.length - count;
  const earlierErrorIndexes = lines
    .flatMap((line, index) => (index < start && isErrorLine(line) ? [index] : []))
    .slice(-maxEarlierErrors);
  return excerpt(
    lines,
    (index) => index >= start || earlierErrorIndexes.includes(index),
    () => '(…)',
  );
}

/**
 * Returns a line for each of the last notable requests. Of the earlier ones, it keeps those that met
 * the fault, and the first few rejections, deletions and writes to the objects that differ.
 * @param crashRuleId The fault rule that held a response while the controller was killed.
 * @param differingKeys The objects that differ from a run without a fault, as `Pod default/web-*`.
 */
export function excerptRequests(
  records: readonly RequestRecord[],
  crashRuleId?: number,
  differingKeys: readonly ObjectKey[] = [],
): string[] {
  const entries = records.filter(isNotable).map((record, index) => ({
    record,
    index,
    line: `${describeRequest(record)}: ${describeOutcome(record, crashRuleId)}`,
  }));
  type Entries = typeof entries;
  const distinct = (some: Entries): Entries => uniqueBy(some, ({ line }) => line);
  // With one limit for all kinds, routine deletions of Pods could displace that of a claim.
  const firstOfEachKind = (some: Entries): Entries =>
    [
      ...Map.groupBy(distinct(some), ({ record: { verb, kind, subresource } }) =>
        [verb, kind, subresource].join(' '),
      ).values(),
    ].flatMap((same) => same.slice(0, maxEarlierWritesPerKind));
  const rejections = entries.filter(({ record }) => isRejected(record) && !record.fault);
  const changingWrites = entries.filter(({ record }) => record.changed === true);
  const deletions = changingWrites.filter(({ record }) => record.verb.startsWith('delete'));
  const writesToDiffering = changingWrites.filter(({ record }) =>
    targetsOneOf(differingKeys, record),
  );
  const kept = [
    ...entries.slice(-maxRequests),
    ...entries.filter(({ record }) => record.fault !== undefined),
    ...distinct(rejections).slice(0, maxEarlierErrors),
    ...firstOfEachKind(deletions),
    ...firstOfEachKind(writesToDiffering),
  ];
  const keptIndexes = new Set(kept.map(({ index }) => index));
  return excerpt(
    entries.map(({ line }) => line),
    (index) => keptIndexes.has(index),
    (length) => `(${length} more)`,
  );
}

/** @param keys Such as `Pod default/web-*`. A key has the group only if the kind is ambiguous. */
const targetsOneOf = (
  keys: readonly ObjectKey[],
  { kind, group, namespace, name }: RequestRecord,
): boolean =>
  [kind, `${kind}.${group}`].some((kindName) =>
    keys.some((key) => matchesPattern(key, formatKey(kindName, namespace, name))),
  );

/**
 * Leaves out what a run without a fault also prints: its start-up, and its errors.
 * @param cleanLogs The log of such a run after each step. The first step starts the controller.
 */
export function excerptFaultLog(
  log: readonly string[],
  cleanLogs: readonly (readonly string[])[],
): string[] {
  const [startupLines = [], ...laterLogs] = cleanLogs.map(toReadableLog);
  const usualErrors = laterLogs.flat().filter(isErrorLine);
  const usualShapes = new Set([...startupLines, ...usualErrors].map(shapeOfLine));
  const unusual = toReadableLog(log).filter((line) => !usualShapes.has(shapeOfLine(line)));
  return excerptLog(unusual, maxLogLines);
}

interface EvidenceFocus {
  /** The keys of the objects that differ from a run without a fault. */
  readonly objects?: readonly ObjectKey[];
  /** The log of a run without a fault, after each step. */
  readonly cleanLogs?: readonly (readonly string[])[] | undefined;
  /** The number of log lines before the fault, which are left out. */
  readonly earlierLines?: number;
}

/** Returns excerpts of the controller's log, and of its requests with an ID above `afterId`. */
export const collectEvidence = (
  run: Run,
  afterId = 0,
  { objects = [], cleanLogs = [], earlierLines = 0 }: EvidenceFocus = {},
): Evidence => ({
  requests: excerptRequests(run.requests(afterId), run.crashRuleId, objects),
  log: excerptFaultLog(run.controller.logSince(earlierLines), cleanLogs),
  ...(run.environment.programs && { podLog: run.environment.programs.excerptLogs() }),
});

/** A program that rejects its arguments often prints its usage after such a line. */
const isUsageError = (line: string): boolean =>
  /flag provided but not defined|(?:unknown|unrecognized) (?:flag|option|argument|command)/i.test(
    line,
  );

/** Returns the last error in a log, such as a panic, or else its last line. */
export function findLastError(log: readonly string[]): string | undefined {
  const lines = toReadableLog(log);
  return lines.findLast(isUsageError) ?? lines.findLast(isErrorLine) ?? lines.at(-1);
}

/**
 * Counts the notable requests, which include rejected reads, in lines such as
 * `40 x update Website/status default/shop: 200`.
 */
export const summarizeNotableRequests = (run: Run, afterId = 0): string[] =>
  summarizeByCount(
    run.requests(afterId).filter(isNotable),
    (record) => {
      // Without their generated names, such objects are counted together, as `web-*`.
      const name = record.generateName === undefined ? record.name : '';
      return `${describeRequest({ ...record, name })}: ${record.code ?? 'no response'}`;
    },
    ({ message }) => (message === undefined ? '' : ` ${message}`),
  );
