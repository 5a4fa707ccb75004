// Tests additionalPrinterColumns and selectableFields.
import { cellValueAt } from '../../../apiserver/kinds/columns/duration.ts';
import {
  buildPrinterColumns,
  selectableFieldGetter,
} from '../../../apiserver/crd/printer-columns.ts';

const now = Date.UTC(2026, 0, 1, 1);
const object = {
  metadata: { name: 'a', creationTimestamp: '2026-01-01T00:00:00Z' },
  spec: { n: 3, f: 1.5, on: true, text: 't', list: ['x'], at: 'then' },
};

const column = (type: string, jsonPath: string) => ({
  name: 'X',
  type,
  format: '',
  description: '',
  priority: 0,
  jsonPath,
});
const cell = (type: string, jsonPath: string): unknown =>
  cellValueAt(buildPrinterColumns([column(type, jsonPath)])[1]?.cell(object), now);

describe('a custom column', () => {
  it.each([
    ['integer', '.spec.n', 3],
    ['integer', '.spec.text', null],
    ['number', '.spec.f', 1.5],
    ['boolean', '.spec.on', true],
    ['boolean', '.spec.n', null],
    ['string', '.spec.text', 't'],
    ['string', '.spec.n', '3'],
    ['string', '.spec.list', '["x"]'],
    ['string', '.spec.missing', null],
    ['date', '.metadata.creationTimestamp', '60m'],
    ['date', '.spec.at', '<invalid>'],
    ['string', '.spec[0]', null],
  ])('of type %s shows %s as %p', (type, path, expected) => {
    expect(cell(type, path)).toEqual(expected);
  });

  it('with an invalid path ends the table', () => {
    const columns = ['.a[]', '.spec[', '.b'].map((path) => column('string', path));
    expect(buildPrinterColumns(columns).map(({ name }) => name)).toEqual(['Name', 'X']);
  });

  it('follows the Name column; the default column is Age', () => {
    expect(buildPrinterColumns([column('string', '.a')]).map(({ name }) => name)).toEqual([
      'Name',
      'X',
    ]);
    expect(buildPrinterColumns([]).map(({ name, type }) => [name, type])).toEqual([
      ['Name', 'string'],
      ['Age', 'date'],
    ]);
  });
});

describe('a row with hundreds of columns', () => {
  it('has null cells once the step limit of the row is reached', () => {
    const wide = {
      metadata: {},
      spec: Object.fromEntries(Array.from({ length: 900 }, (_, n) => [`k${n}`, n])),
    };
    const columns = buildPrinterColumns(
      Array.from({ length: 500 }, () => column('integer', '..k899')),
    );
    const cells = columns.slice(1).map(({ cell }) => cell(wide));
    expect(cells.filter((cell) => cell === 899).length).toBeGreaterThan(3);
    expect(cells.filter((cell) => cell === null).length).toBeGreaterThan(480);
  });
});

describe('a selectable field', () => {
  it.each([
    ['.spec.text', 't'],
    ['.spec.n', '3'],
    ['.spec.on', 'true'],
    ['.spec.list', ''],
    ['.spec.missing', ''],
  ])('%s reads %p', (path, value) => {
    expect(selectableFieldGetter(path)(object)).toBe(value);
  });
});
