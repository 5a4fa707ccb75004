// Turns recordings into a report without Secret values, and a report into one HTML file.
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { getStringMap } from '../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.ts';
import { bundlePath } from '../../apiserver/paths.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';
import { isSmallEnoughToParse, parseObject } from '../stored-value.ts';
import { mergeWrites } from './log-rows.ts';
import { packReport } from './packed-report.ts';
import { nameOf, type RecordedWrite, type Recording } from './recording.ts';
import { Redactor, type RedactorOptions } from '../../client/redaction/redactor.ts';
import type { LogRow, Report, ReportSummary, RunLog } from './report-types.ts';
import { yamlDiff } from './yaml-diff.ts';

export interface ReportInput {
  readonly summary: ReportSummary;
  /** The recording of each run, by its title. */
  readonly runs: ReadonlyMap<string, Recording>;
  /** The stored Secrets of further runs, which the summary may quote. */
  readonly secrets?: readonly Uint8Array[];
}

/** The total length of the diffs. With 10,000 requests, the file then stays under 5 MB. */
const maxDiffLength = 2_000_000;
const maxTextLength = 100_000;
const rowsPerYield = 50;
/** The page interprets these fields, whose values come from frontdesk and not from users. */
const ownFields = new Set(['outcome', 'failedAt']);
/** Matches a character that an ordinary name lacks, or a run of the length of a random token. */
const unlikeName = /[^a-z\d.:-]|[a-z\d]{24}/;

export async function buildReport(
  { summary, runs, secrets = [] }: ReportInput,
  options: RedactorOptions = {},
): Promise<Report> {
  const stored = [...runs.values()].flatMap((recording) => recording.secrets);
  const secretObjects = [...stored, ...secrets].map(parseObject);
  const isFreeText = createFreeTextTest(secretObjects);
  const names = [
    ...headingsOf(summary),
    ...runs.keys(),
    ...[...runs.values()].flatMap((recording) => identifiersOf(recording, isFreeText)),
  ];
  const redactor = new Redactor(secretObjects, names, options);
  const logs: RunLog[] = [];
  for (const [title, recording] of runs) {
    const log = await buildRunLog(recording, redactor, isFreeText, maxDiffLength / runs.size);
    logs.push({ title: redactor.text(title), ...log });
  }
  // Safe because the reviver replaces strings with strings.
  const redacted = JSON.parse(JSON.stringify(summary), (key, value: unknown) =>
    typeof value === 'string' && !ownFields.has(key)
      ? truncateWithNotice(redactor.text(value))
      : value,
  ) as ReportSummary;
  return { ...redacted, runs: logs };
}

const headingsOf = ({ verdict, sections }: ReportSummary): string[] => [
  verdict?.label ?? '',
  ...sections.map(({ title }) => title),
];

type FreeTextTest = (name: string, request: RequestRecord) => boolean;

/** A rejected request may have any text in place of a name, such as a password sent by mistake. */
function createFreeTextTest(secrets: readonly (JsonObject | undefined)[]): FreeTextTest {
  const encoded = secrets.flatMap((secret) => Object.values(getStringMap(secret, 'data')));
  const values = new Set(encoded.map((value) => Buffer.from(value, 'base64').toString().trim()));
  return (name, { code = 0 }) =>
    code >= 400 && name !== '' && (unlikeName.test(name) || values.has(name));
}

function identifiersOfRequest(request: RequestRecord, isFreeText: FreeTextTest): string[] {
  const { user, kind, resource, namespace, name, reason = '' } = request;
  // A message repeats its reason in words, such as `not found`.
  const reasonInWords = reason.replace(/\B[A-Z]/g, ' $&').toLowerCase();
  const names = [namespace, name].filter((it) => !isFreeText(it, request));
  return [user, kind, resource, reasonInWords, ...names];
}

/** Returns what the table shows unredacted, and what the page filters and links by. */
const identifiersOf = ({ requests, writes }: Recording, isFreeText: FreeTextTest): string[] => [
  ...requests.flatMap((request) => identifiersOfRequest(request, isFreeText)),
  ...writes.flatMap((write) => [write.resource.kind, write.resource.namespace, nameOf(write)]),
];

const truncateWithNotice = (text: string): string =>
  text.length <= maxTextLength
    ? text
    : `${text.slice(0, maxTextLength)}\n… ${text.length - maxTextLength} more characters are left out.`;

/** Clients routinely look for an object that does not exist. */
const isRejected = ({ code = 0, verb }: RequestRecord): boolean =>
  code >= 400 && !(code === 404 && verb === 'get');

async function buildRunLog(
  recording: Recording,
  redactor: Redactor,
  isFreeText: FreeTextTest,
  diffBudget: number,
): Promise<Omit<RunLog, 'title'>> {
  const merged = mergeWrites(recording);
  const requests = merged.map(({ request }) => request);
  const focus = requests.find(({ fault }) => fault) ?? requests.find(isRejected) ?? requests.at(-1);
  // If not all diffs fit, those near the focus and near the end matter most.
  const focusIndex = focus ? requests.indexOf(focus) : 0;
  const distanceOf = (index: number): number =>
    Math.min(Math.abs(index - focusIndex), merged.length - index);
  const byImportance = [...merged.entries()].sort(([a], [b]) => distanceOf(a) - distanceOf(b));
  const rows = new Array<LogRow>(merged.length);
  let remaining = diffBudget;
  let omitted = 0;
  for (const [count, [index, { request, writes }]] of byImportance.entries()) {
    const changes = writes.map((write) => {
      if (remaining <= 0) omitted += 1;
      const diff = remaining > 0 ? diffOf(write, redactor) : '@Left out.';
      remaining -= diff.length;
      return { key: write.key, revision: write.revision, type: write.type, diff };
    });
    const { fault } = request;
    rows[index] = {
      ...redactRequest(request, redactor, isFreeText),
      ...(changes.length > 0 && { changes }),
      ...(fault?.type === 'hold' && { fault: { ...fault, type: recording.holdPurpose ?? 'hold' } }),
    };
    if (count % rowsPerYield === 0) await yieldToEventLoop();
  }
  const omission = `To limit the size, ${omitted} diffs far from the first selected request and from the end are left out.`;
  const omissions = [...recording.omissions, ...(omitted > 0 ? [omission] : [])];
  return { rows, focusId: focus?.id, omissions };
}

function diffOf({ type, before, after }: RecordedWrite, redactor: Redactor): string {
  if (after === undefined) return '';
  if (![before ?? after, after].every(isSmallEnoughToParse))
    return '@The object is too large to compare.';
  const [old, next] = [before && parseObject(before), parseObject(after)];
  if (next === undefined) return '@The value is not a Kubernetes object.';
  if (old === undefined && type === 'updated') return '@The previous version has been compacted.';
  return yamlDiff(old, next, (object) => redactor.object(object));
}

/** Identifiers are never searched, because a gap in a known name would show the value. */
function redactRequest(
  request: RequestRecord,
  redactor: Redactor,
  isFreeText: FreeTextTest,
): RequestRecord {
  const { path, namespace, name, generateName, message, command } = request;
  const redact = (text: string): string => redactor.text(text);
  const redactName = (text: string): string => (isFreeText(text, request) ? redact(text) : text);
  const freeStart = findFreePartOfPath(request, isFreeText);
  return {
    ...request,
    namespace: redactName(namespace),
    name: redactName(name),
    path: path.slice(0, freeStart) + redact(path.slice(freeStart)),
    ...(generateName !== undefined && { generateName: redactName(generateName) }),
    ...(message !== undefined && { message: redact(message) }),
    ...(command !== undefined && { command: [redact(command.join(' '))] }),
  };
}

/** Returns the index from which a client may have filled the path freely. */
function findFreePartOfPath(request: RequestRecord, isFreeText: FreeTextTest): number {
  const { path, resource, namespace, name, code = 0 } = request;
  if (resource === '' && code >= 400) return 0;
  const freeName = [namespace, name].find((it) => isFreeText(it, request) && path.includes(it));
  return freeName === undefined ? path.search(/\?|\/proxy\/|$/) : path.indexOf(freeName);
}

/** Returns a page that holds its script, style and data, and is not allowed to load anything. */
export async function renderReport(report: Report): Promise<string> {
  const read = (name: string): Promise<string> =>
    readFile(bundlePath(`frontdesk/console/${name}`), 'utf8');
  const [script, style] = await Promise.all([read('report.js'), read('page.css')]);
  const hashOf = (text: string): string =>
    `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
  const policy = `default-src 'none'; img-src data:; script-src ${hashOf(script)}; style-src ${hashOf(style)}`;
  // Without a `<`, the data cannot end its element.
  const data = stringifyJson(packReport(report)).replaceAll('<', '\\u003c');
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>frontdesk report</title>
<link rel="icon" href="data:,">
<style>${style}</style>
</head>
<body>
<noscript>This report requires JavaScript. Download it and open it in a browser.</noscript>
<script id="report-data" type="application/json">${data}</script>
<script type="module">${script}</script>
</body>
</html>
`;
}
