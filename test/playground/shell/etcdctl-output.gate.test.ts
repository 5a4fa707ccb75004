import { formatOutput } from '../../../playground/shell/etcdctl/output.ts';

it.each([
  [Infinity, ['| A | B | C |', '| 1 | 2 | 3 |']],
  [9, ['| A | B |', '| 1 | 2 |', '| A | C |', '| 1 | 3 |']],
  [1, ['| A | B |', '| 1 | 2 |', '| A | C |', '| 1 | 3 |']],
])('a table continues below when it is wider than %d columns', (maxTableWidth, rows) => {
  const table = { headings: ['A', 'B', 'C'], rows: [['1', '2', '3']] };
  const text = formatOutput({ table }, { format: 'table', maxTableWidth });
  expect(text.match(/^\|.*/gm)).toEqual(rows);
});
