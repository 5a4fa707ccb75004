// Compares frontdesk, as each of four releases, with the recorded answers to cases.ts.
import { readFileSync } from 'node:fs';
import { TestServer } from '../../support/servers/running-server.ts';
import { cases } from './cases.ts';
import { customRequests, observe } from './observe.ts';

const answersFile = new URL('answers.json', import.meta.url);
const answers = JSON.parse(readFileSync(answersFile, 'utf8'));

describe.each(['1.34', '1.35', '1.36', '1.37'])('as Kubernetes %s', (release) => {
  let server: TestServer;
  beforeAll(async () => {
    server = await TestServer.start([`--kubernetes-version=${release}`]);
  });
  afterAll(() => server.stop());

  const recorded = Object.keys(cases).filter((title) => release in answers[title]);
  it.each(recorded)('gives the recorded answer to %s', async (title) => {
    expect(await observe(server.api, title, cases[title])).toEqual(answers[title][release]);
  });

  // The references reject these too, but with the compiler's message.
  it.each([
    ['[self].existsOne(x, x > 0)', 'exists_one()'],
    ['quantity("1").sign() == self', 'sign(QUANTITY)'],
  ])('rejects the CEL rule %s, and suggests %s', async (rule, replacement) => {
    const schema = { type: 'integer', 'x-kubernetes-validations': [{ rule }] };
    expect(await observe(server.api, 'legacy', { schema })).toEqual([
      expect.stringContaining(`does not exist in this form; write ${replacement}`),
    ]);
  });

  it('applies a transition rule to a field of an atomic map', async () => {
    const name = { type: 'string', 'x-kubernetes-validations': [{ rule: 'self == oldSelf' }] };
    const lines = await observe(server.api, 'atomic', {
      path: '/apis/atomic.example.com/v1/things',
      schema: { type: 'object', 'x-kubernetes-map-type': 'atomic', properties: { name } },
      object: { spec: { name: 'a' } },
      patches: [['', { spec: { name: 'b' } }]],
    });
    expect(lines).toEqual([expect.stringMatching(/^spec\.name: .*failed rule: self == oldSelf$/)]);
  });

  it("keeps the observedGeneration of a CRD's status from 1.35 on", async () => {
    const [createCrd] = customRequests('observed.example.com', { type: 'string' });
    const { name } = (await createCrd(server.api)).json.metadata;
    const path = `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${name}/status?dryRun=All`;
    const { json } = await server.api.patch(path, 'merge', { status: { observedGeneration: 7 } });
    expect(json.status.observedGeneration).toBe(release === '1.34' ? undefined : 7);
  });

  it('accepts two commas at the end of a set in a label selector from 1.35 on', async () => {
    const selector = encodeURIComponent('tier in (web,,)');
    const { code } = await server.api.get(`/api/v1/configmaps?labelSelector=${selector}`);
    expect(code).toBe(release === '1.34' ? 400 : 200);
  });
});
