import { expect, it } from '@jest/globals';
import { AdmissionChain } from '../../../../apiserver/admission/chain.js';
import { onTestFinished } from '../../../support/cleanup.js';
import { pod } from '../../../support/objects/objects.js';
import { RestFixture } from '../../../support/servers/rest-fixture.js';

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
