// Formats results as JUnit XML, which CI systems display as test reports.
import { printable, showInvisible } from '../runtime/text/sanitize.ts';

export interface JUnitCase {
  readonly name: string;
  /** A case without an outcome has passed. An `error` is a case that could not be decided. */
  readonly outcome?:
    | {
        readonly type: 'failure' | 'error' | 'skipped';
        readonly message: string;
        readonly details?: string | undefined;
      }
    | undefined;
  /** Text that does not affect the outcome, such as warnings or a log. */
  readonly output?: string | undefined;
  readonly durationMs?: number | undefined;
}

export interface JUnitSuite {
  /** This is also the `classname` of each case, by which most CI systems group them. */
  readonly name: string;
  readonly cases: readonly JUnitCase[];
}

/**
 * XML 1.0 cannot represent most control characters, lone surrogates, U+FFFE or U+FFFF. In the log of
 * GitHub Actions, `##[` or a line that starts with `::` would start a workflow command.
 */
const escapeText = (text: string): string =>
  showInvisible(text)
    .replace(/[^\t\n]+/g, printable)
    .replace(/[\p{Cs}\uFFFE\uFFFF]/gu, '\uFFFD')
    .replace(/[&<>"]|(?<=##)\[/g, characterReference)
    .replace(/(\n[^\S\n]*):(?=:)/g, '$1&#58;');

const characterReference = (character: string): string => `&#${character.charCodeAt(0)};`;

/** Tabs and line breaks are escaped too, because a parser reads them as spaces in an attribute. */
const formatAttributes = (values: Record<string, string | number>): string =>
  Object.entries(values)
    .map(([name, value]) => ` ${name}="${escapeText(String(value))}"`)
    .join('')
    .replace(/[\t\n]/g, characterReference);

const seconds = (ms = 0): string => (ms / 1000).toFixed(3);

/** Returns the start tag of a suite, or of the list of all suites, with the totals of its cases. */
function formatStartTag(element: 'testsuite' | 'testsuites', { name, cases }: JUnitSuite): string {
  const count = (type: string): number =>
    cases.filter((testCase) => testCase.outcome?.type === type).length;
  const totals = formatAttributes({
    name,
    tests: cases.length,
    failures: count('failure'),
    errors: count('error'),
    // Jenkins' schema does not allow `skipped` on `<testsuites>`.
    ...(element === 'testsuite' && { skipped: count('skipped') }),
    time: seconds(cases.reduce((sum, { durationMs = 0 }) => sum + durationMs, 0)),
  });
  return `<${element}${totals}>`;
}

function formatCase(classname: string, { name, outcome, output, durationMs }: JUnitCase): string[] {
  const lines = [
    `    <testcase${formatAttributes({ classname, name, time: seconds(durationMs) })}>`,
  ];
  if (outcome !== undefined) {
    const { type, message, details = message } = outcome;
    lines.push(`      <${type}${formatAttributes({ message })}>${escapeText(details)}</${type}>`);
  }
  if (output) lines.push(`      <system-out>${escapeText(output)}</system-out>`);
  return [...lines, '    </testcase>'];
}

/** CI systems identify a case by its name, and show only one of several with the same name. */
function withUniqueNames(cases: readonly JUnitCase[]): JUnitCase[] {
  const counts = new Map<string, number>();
  return cases.map((testCase) => {
    const count = (counts.get(testCase.name) ?? 0) + 1;
    counts.set(testCase.name, count);
    return count === 1 ? testCase : { ...testCase, name: `${testCase.name} (${count})` };
  });
}

/** Returns a complete XML document. Any text is safe to pass. */
export function formatJUnit(name: string, suites: readonly JUnitSuite[]): string {
  const allCases = suites.flatMap(({ cases }) => cases);
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    formatStartTag('testsuites', { name, cases: allCases }),
    ...suites.flatMap((suite) => [
      `  ${formatStartTag('testsuite', suite)}`,
      ...withUniqueNames(suite.cases).flatMap((each) => formatCase(suite.name, each)),
      '  </testsuite>',
    ]),
    '</testsuites>\n',
  ].join('\n');
}
