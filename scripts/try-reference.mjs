// Generates what derives from the rules of `try`: the tables of its reference, and the type of the
// rules' names.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { fromRoot } from './project.mjs';

/** @typedef {{ name: string, severity: string, summary: string, example: string, fix: string }} Rule */

/**
 * @type {(url: string) => Promise<{
 *   allRules: Rule[], installationRules: Rule[], laterPhaseRules: Rule[], assumptionSummaries: Map<string, string>
 * }>}
 */
const importRules = (url) => import(url);
const { allRules, installationRules, laterPhaseRules, assumptionSummaries } = await importRules(
  pathToFileURL(fromRoot('dist/checkers/try/rules/all-rules.js')).href,
);

const startMarker = '<!-- Generated from the rules by `npm run docs`. -->';
const endMarker = '<!-- End of the generated part. -->';

/**
 * @param {string[]} header
 * @param {string[][]} rows
 */
const table = (header, rows) =>
  [header, header.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n');

/** @param {Rule[]} rules */
const rulesTable = (rules) =>
  table(
    ['Rule', 'What it finds', 'Example', 'Fix'],
    rules.map(({ name, severity, summary, example, fix }) => [
      `\`${name}\``,
      severity === 'error' ? `Error. ${summary}` : summary,
      example,
      fix,
    ]),
  );

async function referencePage() {
  const page = await readFile(fromRoot('docs/reference/try-rules.md'), 'utf8');
  const [start, end] = [page.indexOf(startMarker), page.indexOf(endMarker)];
  assert(
    start >= 0 && end > start,
    'docs/reference/try-rules.md lacks the markers of its generated part',
  );
  const assumptions = [...assumptionSummaries]
    .map(([name, summary]) => [`\`${name}\``, summary])
    .sort();
  return [
    page.slice(0, start) + startMarker,
    '### Installation',
    rulesTable(installationRules),
    '### After installation',
    rulesTable(laterPhaseRules),
    '## Assumptions',
    'A note means that the project is correct if the assumption that it names holds in your cluster.',
    table(['Assumption', 'What is assumed'], assumptions),
    page.slice(end),
  ].join('\n\n');
}

const ruleNamesModule =
  () => `// Generated from rules/all-rules.ts by \`npm run docs\`, so that the public types need not load the
// engine. Do not edit.

export type RuleName = ${allRules.map(({ name }) => `'${name}'`).join(' | ')};
`;

export const tryFiles = {
  'docs/reference/try-rules.md': referencePage,
  'checkers/try/rule-names.ts': ruleNamesModule,
};
