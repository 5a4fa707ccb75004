// Unless a title says otherwise, each verdict is that of kubectl 1.34.3.
import { readDocuments, readManifests } from '../../../apiserver/apimachinery/manifest-reader.ts';

const bom = '\ufeff';
const yaml = (name: string): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n`;
const json = (name: string): string =>
  `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"${name}"}}`;
const list = (kind: string, items: string): string =>
  `apiVersion: v1\nkind: ${kind}\nitems: ${items}\n`;
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const read = (content: string | Buffer) => readManifests(Buffer.from(content), 'f');

describe('readManifests', () => {
  it.each<[string, string | Buffer, string]>([
    ['an empty file', '', ''],
    ['empty documents', `---\n${yaml('a')}---\n---\n# c\n---\nnull\n---\n${yaml('b')}---`, 'a b'],
    ['comments after separators', `${yaml('a')}--- # c\n${yaml('b')}---#c\n${yaml('c')}`, 'a b c'],
    ['an end marker', `${yaml('a')}...\n---\n${yaml('b')}`, 'a b'],
    ['CRLF', `${yaml('a')}---\n${yaml('b')}`.replaceAll('\n', '\r\n'), 'a b'],
    ['an indented document', yaml('a').replaceAll(/^/gm, '  '), 'a'],
    ['a BOM before a separator', `${bom}---\n${yaml('a')}`, 'a'],
    ['concatenated files with BOMs', `${bom}${yaml('a')}---\n${bom}# c\n${yaml('b')}`, 'a b'],
    ['a BOM between separators', `${yaml('a')}---\n${bom}---\n${yaml('b')}`, 'a b'],
    ['files joined without a separator', yaml('a') + yaml('b'), 'b'],
    ['UTF-16LE', utf16(`${bom}${yaml('ü😀')}---\n${bom}${yaml('b')}`), 'ü😀 b'],
    ['UTF-16BE', utf16(bom + yaml('ü😀')).swap16(), 'ü😀'],
    ['JSON in UTF-16', utf16(bom + json('ü')), 'ü'],
    ['a JSON stream', `${json('a')}${json('b')}\n\t${json('c')} null`, 'a b c'],
    ['two JSON files with BOMs', `${bom}${json('a')}\n${bom}${json('b')}`, 'a b'],
    ['JSON escapes', json(String.raw`\/\"}\ud83d\ude00`), '/"}😀'],
    ['JSON documents with separators', `${json('a')}\t\n---\n${json('b')}`, 'a b'],
    ['JSON followed by YAML', `${json('a')}\n${yaml('b')}`, 'a b'],
    ['JSON with comments', `# c\n${json('a')} # c`, 'a'],
    ['JSON with a trailing comma', json('a').replace('}}', '},}'), 'a'],
    ['flow style', '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}', 'a'],
    ['a List', list('List', `[${json('a')}, ${json('b')}]`), 'a b'],
    ['empty Lists', `${list('List', '[]')}---\n${list('List', '')}`, ''],
    ['a typed list', list('ConfigMapList', '[{metadata: {name: a}}]'), 'a'],
    ['any kind with items', list('Cart', `[${json('a')}]`), 'a'],
  ])('reads %s', (_, content, names) => {
    const expected = names.split(' ').filter(Boolean);
    expect(read(content).map(({ object }) => object)).toEqual(
      expected.map((name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })),
    );
  });

  it.each<[string | Buffer, string]>([
    [`${yaml('a')}---\n${yaml('b')}\tx: 1`, 'f, document 2, line 10: found a tab character'],
    [`${yaml('a')}data:x\nb: 1`, "f, document 1, line 5: could not find expected ':'"],
    [`${yaml('a')}data:\xa0x`, 'line 5 has a non-breaking space (U+00A0)'],
    [yaml('a').replace(' ', '\xa0'), 'line 1 has a non-breaking space (U+00A0)'],
    [yaml('{{ .Values.name }}'), 'line 4: unsupported type of map key; is this an unrendered'],
    [`${yaml('&n a')}---\n${yaml('*n')}`, "f, document 2, line 9: unknown anchor 'n'"],
    [`${yaml('a')}----\n`, 'f, document 2, line 5: invalid document separator'],
    [`--- ${json('a')}`, 'f, document 1, line 1: invalid document separator'],
    [`%YAML 1.1\n---\n${yaml('a')}`, 'f, document 1, line 2: directives end mark is expected'],
    [`${yaml('a')}${bom}---\n${yaml('b')}`, 'f, document 1, line 5: found a byte order mark'],
    [`---\n# c\n${bom}${yaml('a')}`, 'apiVersion not set (its key contains a BOM'],
    [utf16(yaml('a')), 'if the file is UTF-16, it needs a byte order mark'],
    [
      Buffer.concat([Buffer.from(yaml('a')), utf16(`---\r\n${yaml('b')}`)]),
      'line 5: control characters are not allowed (U+0000); if the file is UTF-16',
    ],
    [
      `${yaml('a')}ca: ${'TUlJ'.repeat(18)}\nTUlJ\nb: 1`,
      'if a long value was wrapped, join this line',
    ],
    [latin1(`\xef\xbb\xbf${yaml('ü')}`), 'f, line 4: invalid UTF-8; if the file is Latin-1'],
    [`${json('a')}\n${json('b')}\n---\n`, "f, document 3, line 3: invalid character '-'"],
    ['{\n"a": 1\n"b": 2}', `f, document 1, line 3: invalid character '"' after object key:value`],
    [json('a').slice(0, -1), 'f, document 1, line 1: unexpected end of JSON input'],
    [`[${json('a')}]`, 'f, document 1, line 1: expected an object, but found a list'],
    [`${yaml('a')}---\n\n# c\n{}`, 'f, document 2, line 8: apiVersion not set'],
    ['apiVersion: v1', 'f, document 1, line 1: kind not set'],
    ['apiVersion: 1\nkind: A', 'f, document 1, line 1: apiVersion must be a string'],
    ['apiVersion: v1\nkind: A\nmetadata: x', 'f, document 1, line 1: metadata must be an object'],
    [list('List', '1'), 'f, document 1, line 1: items must be a list'],
    [list('List', `[${json('a')}, {metadata: {name: b}}]`), 'line 1, item 2: kind not set'],
  ])('rejects case %# with a location and a cause', (content, message) => {
    expect(() => read(content)).toThrow(message);
  });

  it('gives the source of each object', () => {
    const content = `# c\n---\n${yaml('a')}---\n# c\n${list('List', `[${json('b')}]`)}`;
    expect(read(content).map(({ source }) => source)).toEqual([
      'f, document 1, line 3',
      'f, document 2, line 9, item 1',
    ]);
  });

  it('replaces the bytes of a Latin-1 file that are not UTF-8, and warns', () => {
    const warnings: string[] = [];
    const warn = (message: string): void => void warnings.push(message);
    readManifests(Buffer.from(yaml('\ufffd')), 'f', warn);
    const [manifest] = readManifests(latin1(yaml('Zürich')), 'f', warn);
    expect(manifest?.object.metadata.name).toBe('Z\ufffdrich');
    expect(warnings).toEqual([expect.stringMatching(/^f, line 4: invalid UTF-8.*Windows-1252/)]);
  });
});

describe('readDocuments', () => {
  it.each([
    ['a: |\n  x', { a: 'x\n' }],
    ['a: |\r\r\n  x\r\r\n  y\r\r\n', { a: 'x\ny\n' }],
    ['a: 1234567890123456789', { a: 1234567890123456789n }],
    ['{"a": -1234567890123456789}', { a: -1234567890123456789n }],
  ])('reads %j', (text, value) => {
    expect(readDocuments(Buffer.from(text))).toEqual([{ value, document: 1, line: 1 }]);
  });
});
