import { countCandidates } from '../../../../apiserver/http/flow-control/count-candidates.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';

const resource = 'configmaps';
const indexed = 'labelSelector=app%3D1';
const info = { group: '', version: 'v1', plural: resource, namespace: 'default' };
let fixture;

beforeAll(async () => {
  fixture = await new RestFixture().open();
  for (let index = 0; index < 120; index++) {
    const metadata = { name: `c${index}`, labels: { app: String(index % 40) } };
    await fixture.create({ resource, body: { metadata } });
  }
  await fixture.list({ resource, query: indexed });
});
afterAll(() => fixture.close());

const count = (query, changes) =>
  countCandidates(fixture.deps, { ...info, ...changes }, 100, query);

// See "Semantics for get and list" in the Kubernetes API concepts.
it.each([
  ['', 3],
  ['limit=5', 3],
  ['resourceVersion=5', 3],
  ['resourceVersion=0&limit=5', 3],
  ['resourceVersion=5&limit=5&resourceVersionMatch=NotOlderThan', 3],
  ['resourceVersion=5&limit=5', 100],
  ['resourceVersion=5&resourceVersionMatch=Exact', 100],
  ['continue=a', 100],
  ['fieldSelector=invalid', 0],
])('a list with an indexed selector and "%s" visits %i objects', (query, expected) => {
  expect(count(`${indexed}&${query}`)).toBe(expected);
});

it.each([
  [{ namespace: '' }, 100],
  [{ namespace: 'other' }, 0],
  [{ plural: 'unknown' }, 0],
  [{ plural: 'bindings' }, 0],
])('a list of %j visits %i objects', (changes, expected) => {
  for (const query of ['', 'fieldSelector=']) expect(count(query, changes)).toBe(expected);
});

it('a query of more than 1,024 characters counts as a scan', () => {
  expect([1024, 1025].map((length) => count(indexed.padEnd(length, '&')))).toEqual([3, 100]);
});
