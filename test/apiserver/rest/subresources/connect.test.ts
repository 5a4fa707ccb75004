import { AdmissionChain } from '../../../../apiserver/admission/chain.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { pod } from '../../../support/objects/objects.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { openRest } from '../open-rest.ts';

it('a simulated Node gets the command of an exec as admission has changed it', async () => {
  const mutate = ({ object }) => void object.command.unshift('echo');
  const fixture = await new RestFixture(undefined, undefined, {
    admission: new AdmissionChain([{ name: 'Echo', resources: ['pods/exec'], mutate }]),
    simulation: { connectToPod: ({ query }) => ({ command: query.getAll('command') }) },
  }).open();
  onTestFinished(() => fixture.close());
  await fixture.create({ resource: 'pods', body: pod('a', { nodeName: 'n' }) });
  const exec = { resource: 'pods', name: 'a', subresource: 'exec', query: 'command=date' };
  expect(await fixture.handle('create', exec)).toEqual({ command: ['echo', 'date'] });
});

it.each([
  ['get pods/a/exec', undefined, /^403 pods "a" is forbidden: why$/],
  ['get pods/a/attach', undefined, /^403/],
  ['get pods/a/portforward', 'down', /^500/],
  ['create pods/a/exec', undefined, /^404/],
  ['get pods/a/proxy', undefined, /^404/],
])(
  '%s without the permission to create, and with the error %s, gets %s',
  async (line, error, outcome) => {
    const authorize = jest.fn(() => ({ allowed: false, reason: 'why', error }));
    const rest = await openRest({ authorizer: { authorize } });
    expect(await rest.outcome(line)).toMatch(outcome);
    const resource = {
      plural: 'pods',
      namespace: 'default',
      name: 'a',
      subresource: line.split('/')[2],
    };
    for (const [asked] of authorize.mock.calls)
      expect(asked).toMatchObject({ verb: 'create', path: '', resource });
  },
);

it.each([
  ['log', '', []],
  ['exec?tty&stdin=0&command=a', '', [{ kind: 'PodExecOptions', tty: true, command: ['a'] }]],
  ['attach?container=c', '', [{ kind: 'PodAttachOptions', container: 'c' }]],
  ['proxy?tty', undefined, [{ kind: 'PodProxyOptions' }]],
  ['proxy', '/a', [{ kind: 'PodProxyOptions', path: '/a' }]],
])('admission sees %s with the path %j as %j', async (request, subpath, expected) => {
  const rest = await openRest();
  const seen = [];
  rest.hooks.validate = ({ object }) => void seen.push(object);
  await rest.outcome(`get pods/a/${request}`, undefined, { subpath });
  expect(seen).toEqual(expected.map((options) => ({ apiVersion: 'v1', metadata: {}, ...options })));
});

it.each(['log?container=c&tailLines=1', 'exec?container=c&command=a'])(
  'a simulated Node gets the query of %s',
  async (request) => {
    const rest = await openRest({
      simulation: { connectToPod: ({ subresource, query }) => `${subresource}?${query}` },
    });
    await rest.send('create pods', pod('a', { nodeName: 'n' }));
    expect(await rest.send(`get pods/a/${request}`)).toBe(request);
  },
);
