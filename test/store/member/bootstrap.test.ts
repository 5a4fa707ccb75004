import { bootstrapNewCluster, joinCluster } from '../../../store/member/bootstrap.ts';
import { probePeerUrl } from '../../../store/member/probe-peer-url.ts';
import { infoOf, urlOf } from './start/start-cases.ts';

const plan = {
  name: 'b',
  peerUrls: [urlOf('b')],
  initialCluster: new Map(['a', 'b'].map((name) => [name, [urlOf(name)]])),
  clusterToken: 'token',
  electionMs: 1_000,
};

function transportTo(sender: object) {
  const members = [infoOf('a'), { ...infoOf('b'), name: '', isStarted: false }];
  return { requestUrl: async () => ({ type: 'members', clusterId: 1n, members, ...sender }) };
}

it.each([
  ['a bootstrap', (transport) => bootstrapNewCluster(plan, transport)],
  ['a join through peers', (transport) => joinCluster(plan, transport)],
  [
    'a probe',
    (transport) => probePeerUrl(transport, urlOf('a'), 1_000, { clusterId: 1n, memberId: 0xan }),
  ],
])('%s refuses a peer that does not send its ID', async (_, run) => {
  await run(transportTo({ memberId: 0xan }));
  await expect(run(transportTo({}))).rejects.toMatchObject({
    name: 'BootstrapError',
    message: expect.stringContaining('too old for this one. Upgrade it first'),
  });
});
