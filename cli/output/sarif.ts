// Formats findings as SARIF 2.1.0, in the subset that GitHub's code scanning reads:
// https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/sarif-v2.1.0-errata01-os-complete.html
import { createHash } from 'node:crypto';
import { showInvisible } from '../../runtime/text/sanitize.ts';
import { formatJson } from './checker-report.ts';
import type { Annotation } from './annotation.ts';

const schemaUrl =
  'https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json';

/** In a message, braces mark a placeholder (section 3.11.5), and `[text](url)` a link (3.11.6). */
const escapeMessage = (text: string): string =>
  showInvisible(text).replace(/[{}]/g, '$&$&').replaceAll('](', '] (');

export interface RuleTexts {
  readonly summary: string;
  readonly help: string;
}

function describeRule(id: string, { summary, help }: RuleTexts): object {
  return {
    id,
    shortDescription: { text: summary },
    fullDescription: { text: `${summary} ${help}` },
    help: { text: help, markdown: help },
  };
}

/**
 * Code scanning requires a file and a line. A result without a line gets the first one, and the last
 * resort for a file is the repository itself.
 */
function toLocation({ source }: Annotation): object {
  const uri = (source?.file ?? '.').split('/').map(encodeURIComponent).join('/');
  const region = {
    startLine: source?.line ?? 1,
    startColumn: source?.column,
    endColumn: source?.endColumn,
  };
  return { physicalLocation: { artifactLocation: { uri, uriBaseId: '%SRCROOT%' }, region } };
}

/**
 * Code scanning tells alerts apart by a hash of their line, which its upload action adds. This
 * returns a function that gives a result without a line a hash of its object instead.
 */
function createFingerprinter(): (annotation: Annotation) => object | undefined {
  const counts = new Map<string, number>();
  return ({ rule, subject, source }) => {
    if (source?.line !== undefined) return undefined;
    const identity = JSON.stringify([rule, subject, source?.file]);
    const hash = createHash('sha256').update(identity).digest('hex').slice(0, 16);
    const count = (counts.get(hash) ?? 0) + 1;
    counts.set(hash, count);
    return { primaryLocationLineHash: `${hash}:${count}` };
  };
}

/** Code scanning rejects a run with more results. */
const maxResults = 25_000;
const omissionRule = 'results-omitted';
const omissionTexts: RuleTexts = {
  summary: `The run has more than the ${maxResults} results that code scanning accepts.`,
  help: 'Use -o json to list them all.',
};

/** Keeps the most severe results that are not suppressed, and adds one that counts the others. */
function limitResults(annotations: readonly Annotation[]): readonly Annotation[] {
  if (annotations.length <= maxResults) return annotations;
  const kept = ['error', 'warning', 'note']
    .flatMap((level) => annotations.filter(({ severity }) => severity === level))
    .sort((a, b) => Number(a.isSuppressed ?? false) - Number(b.isSuppressed ?? false))
    .slice(0, maxResults - 1);
  const message = `${annotations.length - kept.length} more results are omitted`;
  return [
    { rule: omissionRule, severity: 'warning', message, subject: '', source: undefined },
    ...kept,
  ];
}

/** @param notes Remarks about the run itself, which are no results. */
export function formatSarifLog(
  allAnnotations: readonly Annotation[],
  findTexts: (rule: string) => RuleTexts,
  notes: readonly string[] = [],
): string {
  const annotations = limitResults(allAnnotations);
  const ruleIds = [...new Set(annotations.map(({ rule }) => rule))];
  const fingerprintsOf = createFingerprinter();
  // Either all results of a run have `suppressions`, or none (section 3.27.23).
  const hasSuppressions = annotations.some(({ isSuppressed }) => isSuppressed);
  const results = annotations.map((annotation) => ({
    ruleId: annotation.rule,
    ruleIndex: ruleIds.indexOf(annotation.rule),
    level: annotation.severity,
    message: { text: escapeMessage(annotation.message) },
    locations: [toLocation(annotation)],
    partialFingerprints: fingerprintsOf(annotation),
    ...(hasSuppressions && {
      suppressions: annotation.isSuppressed === true ? [{ kind: 'external' }] : [],
    }),
  }));
  const rules = ruleIds.map((id) =>
    describeRule(id, id === omissionRule ? omissionTexts : findTexts(id)),
  );
  const tool = { driver: { name: 'frontdesk', rules } };
  const toolExecutionNotifications = notes.map((text) => ({
    level: 'note',
    message: { text: escapeMessage(text) },
  }));
  const invocations = [{ executionSuccessful: true, toolExecutionNotifications }];
  const runs = [
    { tool, columnKind: 'utf16CodeUnits', results, ...(notes.length > 0 && { invocations }) },
  ];
  return formatJson({ $schema: schemaUrl, version: '2.1.0', runs });
}
