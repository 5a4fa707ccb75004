// The reports of `frontdesk try` as SARIF 2.1.0, in the subset that GitHub's code scanning reads:
// https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/sarif-v2.1.0-errata01-os-complete.html
import { createHash } from 'node:crypto';
import { allRules, assumptionSummaries } from '../../checkers/try/rules/all-rules.js';
import { formatJson } from '../output/checker-report.js';
import { listDiagnostics, type Diagnostic, type NamedReport } from './diagnostics.js';

const schemaUrl =
  'https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json';

/** In a message, braces mark a placeholder (section 3.11.5), and `[text](url)` a link (3.11.6). */
const escapeMessage = (text: string): string =>
  text.replace(/[{}]/g, '$&$&').replaceAll('](', '] (');

/** `id` names a rule, an assumption, or the errors that belong to no rule. */
function findTexts(id: string): { summary: string; help: string } {
  const acceptance = `To accept it, pass --ignore ${id}.`;
  const rule = allRules.find(({ name }) => name === id);
  if (rule !== undefined)
    return {
      summary: rule.summary,
      help: `Example: ${rule.example} Fix: ${rule.fix} ${acceptance}`,
    };
  const assumption = assumptionSummaries.get(id);
  if (assumption !== undefined)
    return {
      summary: `A note that rests on the assumption ${id}.`,
      help: `${assumption} ${acceptance}`,
    };
  return {
    summary: 'The run failed.',
    help: 'The project could not be read, or one of its phases failed.',
  };
}

function describeRule(id: string): object {
  const { summary, help } = findTexts(id);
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
function toLocation({ source }: Diagnostic): object {
  const uri = (source?.file ?? '.').split('/').map(encodeURIComponent).join('/');
  const region = { startLine: source?.line ?? 1 };
  return { physicalLocation: { artifactLocation: { uri, uriBaseId: '%SRCROOT%' }, region } };
}

/**
 * Code scanning tells alerts apart by a hash of their line, which its upload action adds. This
 * returns a function that gives a result without a line a hash of its object instead.
 */
function createFingerprinter(): (diagnostic: Diagnostic) => object | undefined {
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

export function formatSarif(cases: readonly NamedReport[]): string {
  const diagnostics = listDiagnostics(cases);
  const ruleIds = [...new Set(diagnostics.map(({ rule }) => rule))];
  const fingerprintsOf = createFingerprinter();
  const results = diagnostics.map((diagnostic) => ({
    ruleId: diagnostic.rule,
    ruleIndex: ruleIds.indexOf(diagnostic.rule),
    level: diagnostic.severity,
    message: { text: escapeMessage(diagnostic.message) },
    locations: [toLocation(diagnostic)],
    partialFingerprints: fingerprintsOf(diagnostic),
  }));
  const tool = { driver: { name: 'frontdesk', rules: ruleIds.map(describeRule) } };
  const json = formatJson({ $schema: schemaUrl, version: '2.1.0', runs: [{ tool, results }] });
  // In the log of GitHub Actions, `##[` would start a workflow command.
  return json.replaceAll('##[', '##\\u005b');
}
