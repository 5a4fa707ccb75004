import { getHeapStatistics } from 'node:v8';
import {
  parseAllDocuments,
  parseDocument,
} from '../../../apiserver/apimachinery/document-stream.ts';
import { ManifestBudget } from '../../../apiserver/apimachinery/manifest-budget.ts';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { readManifestSet } from '../../../client/manifests/manifests.ts';

const withHeap = () => new ManifestBudget(() => 40 << 20);
const refusal = 'the manifests are too large for the heap limit of 40 MiB';

it.each([
  ['text', 'x'.repeat(4 << 20)],
  ['values', '1,'.repeat(100_000)],
])('adds up the %s of all files, and names the first that does not fit', (_unit, text) => {
  const budget = withHeap().addFile('a.yaml', Buffer.from(text));
  expect(() => budget.addFile('b.yaml', Buffer.from(text))).toThrow(`b.yaml: ${refusal}`);
});

it('adds up the aliases of all documents', () => {
  const document = `---\na: &a [${'x,'.repeat(90)}]\nb: [${'*a,'.repeat(1000)}]\n`;
  const read = (count) =>
    readDocuments(Buffer.from(document.repeat(count)), 'a.yaml', undefined, withHeap());
  expect(read(1)).toHaveLength(1);
  expect(() => read(2)).toThrow(`a.yaml: ${refusal}`);
});

it('ends a set of files that has no end', async () => {
  const bytes = Buffer.alloc(1 << 20, ',');
  function* read() {
    for (;;) yield ['a.yaml', bytes];
  }
  await expect(readManifestSet({ filename: '.' }, { exists: () => true, read })).rejects.toThrow(
    'a.yaml: the manifests are too large for the heap limit',
  );
});

it('does not keep the documents of a file if only each one alone would fit', () => {
  const document = `---\n[${'[],'.repeat(50_000)}]\n`;
  const count = Math.ceil(getHeapStatistics().heap_size_limit / (200 * 100_000));
  expect(parseAllDocuments(document, parseDocument)).toMatchObject([{ error: undefined }]);
  const errors = parseAllDocuments(document.repeat(count), parseDocument).map((it) => it.error);
  expect(errors.map(String)).toEqual([
    expect.stringContaining('the file is too large for the heap'),
  ]);
});
