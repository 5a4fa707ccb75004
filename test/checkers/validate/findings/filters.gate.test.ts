import { readFileSync } from 'node:fs';
import { filters } from '../../../../checkers/validate/findings/filters.ts';

it('the manual has each filter with its outcome, in the same order', () => {
  const page = readFileSync(
    new URL('../../../../docs/reference/validate.md', import.meta.url),
    'utf8',
  );
  const rows = [...page.matchAll(/^\| `([\w-]+)` +\|[^|\n]+\|[^|\n]+\| ([\w ]+?) +\|$/gm)];
  expect(rows.map(([, name, outcome]) => [name, outcome.toLowerCase()])).toEqual(
    filters.map(({ name, outcome }) => [name, outcome]),
  );
});
