import { readFileSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { rules } from '../../../../checkers/validate/findings/rules.js';

it('the reference has each rule with its outcome, in the same order', () => {
  const page = readFileSync(
    new URL('../../../../../docs/reference/validate.md', import.meta.url),
    'utf8',
  );
  const rows = [...page.matchAll(/^\| `([\w-]+)` +\|[^|\n]+\|[^|\n]+\| ([\w ]+?) +\|$/gm)];
  expect(rows.map(([, name, outcome]) => [name, outcome.toLowerCase()])).toEqual(
    rules.map(({ name, outcome }) => [name, outcome]),
  );
});
