import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';
import { createFlowControl } from '../../../../cluster/server/serving/flow-control.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';

const config = {
  inFlight: { maxReadOnlyInFlight: 400, maxMutatingInFlight: 200 },
  isApfEnabled: true,
};
const user = { name: 'ann', groups: ['system:authenticated'] };
let fixture, admission, flowControl;

beforeEach(async () => {
  fixture = await new RestFixture().open();
  admission = { pendingExternalCalls: 0 };
  const longRunning = new Map([['/v1/configmaps', 20]]);
  flowControl = createFlowControl(
    config,
    { ...fixture.deps, admission },
    { longRunning },
    fixture.signal,
  );
});
afterEach(() => fixture.close());

function enter(method) {
  const info = parseRequestInfo(method, '/api/v1/namespaces/default/configmaps', '');
  return flowControl.enter({ user, info, search: '', bodyBytes: 0 }, 0);
}

it('a list takes a seat for each 100 stored objects', async () => {
  for (let index = 0; index < 101; index++)
    await fixture.create({ resource: 'configmaps', body: { metadata: { name: `c${index}` } } });
  await fixture.list({ resource: 'configmaps' });
  expect(enter('GET').seats).toBe(2);
});

it('a write is charged 5 ms for each 10 watchers of its resource', () => {
  const ticket = enter('POST');
  flowControl.leave(ticket, 0);
  expect(ticket.queue.virtualTimeMs).toBe(10);
});

it('a queued request starts when another calls a webhook', () => {
  let ticket = enter('POST');
  while (ticket.state === 'running') ticket = enter('POST');
  admission.pendingExternalCalls = 1;
  admission.onExternalCall();
  expect(ticket.state).toBe('running');
});
