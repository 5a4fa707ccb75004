// Tests that tables and object logs escape terminal control characters in untrusted strings.
import { formatLogEntry } from '../../../cli/history/log.ts';
import { hideUrlSecrets, printable } from '../../../runtime/text/sanitize.ts';
import { TablePrinter } from '../../../cli/output/table.ts';

const clearing = '\u001b[2J';
const title = '\u001b]0;mine\u0007';

it('prints control characters in caret notation', () => {
  expect(printable(`a${clearing}b${title}`)).toBe('a^[[2Jb^[]0;mine^G');
  expect(printable('\u009b2J\u007f')).toBe('^[[2J^?');
  expect(printable('größer → 大')).toBe('größer → 大');
});

it('escapes control characters in table cells', () => {
  const printer = new TablePrinter({
    wide: false,
    namespaces: false,
    events: false,
    expectsMoreRows: false,
  });
  const columnDefinitions = [{ name: 'Type', priority: 0 }];
  const text = printer.print({ columnDefinitions, rows: [{ cells: [`x${clearing}`] }] });
  expect(text).toBe('TYPE\nx^[[2J\n');
});

it('escapes newlines in the user names of an object log', () => {
  const change = { revision: 5, verb: 'deleted', time: undefined, managers: [title] } as const;
  const user = `eve\nrevision 6  deleted by ada${clearing}`;
  const text = formatLogEntry({ ...change, user, before: undefined, after: undefined });
  expect(text).toMatch(/ by eve\^Jrevision 6 {2}deleted by ada\^\[\[2J with \^\[\]0;mine\^G\n$/);
  expect(text.match(/\n/g)).toHaveLength(1);
});

it.each([
  ['oci://me:p@ss@host/a', 'oci://host/a'],
  [
    'cannot read https://host/a?token=b:c: no such file',
    'cannot read https://host/a: no such file',
  ],
  ['Get "https://host/a?token=b": EOF', 'Get "https://host/a": EOF'],
  ['https://host/a?token=b,', 'https://host/a'],
])('hideUrlSecrets turns %s into %s', (text, expected) => {
  expect(hideUrlSecrets(text)).toBe(expected);
});
