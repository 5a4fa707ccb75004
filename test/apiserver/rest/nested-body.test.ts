import { onTestFinished } from '../../support/cleanup.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';

async function openFixture() {
  const fixture = await new RestFixture().open();
  onTestFinished(() => fixture.close());
  return fixture;
}

it.each([
  ['closed lists', `{"v":${'['.repeat(1_570_000)}${']'.repeat(1_570_000)}}`],
  ['open lists', `{"v":${'['.repeat(3_140_000)}}`],
  ['objects', '{"v":'.repeat(100_000)],
])('rejects a body of deeply nested %s without parsing all of it', async (_name, body) => {
  const fixture = await openFixture();
  const parse = jest.spyOn(JSON, 'parse');
  onTestFinished(() => parse.mockRestore());
  const { code, message } = await fixture.refusal('create', { resource: 'configmaps', body });
  expect([code, message]).toEqual([400, expect.stringContaining('exceeded max depth')]);
  expect(parse.mock.calls.some(([text]) => text === body)).toBe(false);
});

it('does not count the brackets in a string', async () => {
  const body = { metadata: { name: 'a' }, data: { a: `"${'['.repeat(100_000)}` } };
  expect(await (await openFixture()).create({ resource: 'configmaps', body })).toMatchObject(body);
});
