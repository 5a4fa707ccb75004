import { formatSarifLog } from '../../../cli/output/sarif.ts';

const annotationOf = (severity) => ({
  rule: 'a',
  severity,
  message: 'a',
  subject: 'a',
  source: { file: 'a.yaml', line: 1 },
});
const runOf = (annotations) =>
  JSON.parse(formatSarifLog(annotations, () => ({ summary: 'a', help: 'a' }))).runs[0];

it('formatSarifLog states the unit of its columns', () => {
  expect(runOf([annotationOf('error')]).columnKind).toBe('utf16CodeUnits');
});

it('formatSarifLog keeps the errors among 25,000 results, and counts the omitted ones', () => {
  const warnings = Array.from({ length: 25_000 }, () => annotationOf('warning'));
  const { results } = runOf([...warnings, annotationOf('error')]);
  expect(results).toHaveLength(25_000);
  expect(results.slice(0, 2)).toMatchObject([
    { ruleId: 'results-omitted', message: { text: '2 more results are omitted' } },
    { level: 'error' },
  ]);
});
