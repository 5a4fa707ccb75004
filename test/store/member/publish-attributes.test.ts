import { expect, it } from '@jest/globals';
import { reconcilePeerUrls } from '../../../store/member/publish-attributes.js';

const urlsOf = (name) => [`http://${name}:2380`, `https://${name}:2380`];

/** Member a restarts with both URLs, which b already has. Resolves to what a proposes and logs. */
async function addHttpsUrl(...failingUrls) {
  const [proposals, notices] = [[], []];
  const requestUrl = (url) =>
    failingUrls.includes(url)
      ? Promise.reject(new Error('refused'))
      : Promise.resolve({ type: 'members', clusterId: 1n, memberId: url.includes('a') ? 1n : 2n });
  await reconcilePeerUrls({
    machine: { members: { get: () => ({ id: 1n, name: 'a', peerUrls: ['http://a:2380'] }) } },
    replica: {
      identity: { clusterId: 1n, memberId: 1n },
      membership: { voters: [1n, 2n] },
      otherMembers: [{ id: 2n, name: 'b', peerUrls: urlsOf('b') }],
      propose: ({ peerUrls }) => proposals.push(peerUrls),
    },
    transport: { requestUrl },
    options: {
      peerUrls: urlsOf('a'),
      electionMs: 1000,
      updatesPeerUrls: true,
      onNotice: (message) => notices.push(message),
    },
    onEvent: () => undefined,
  });
  return { proposals, notices };
}

it('a member adds its https URL if TLS works with its peer, or that peer is down', async () => {
  expect(await addHttpsUrl()).toEqual({ proposals: [urlsOf('a')], notices: [] });
  expect(await addHttpsUrl(...urlsOf('b'))).toEqual({ proposals: [urlsOf('a')], notices: [] });
});

it('a member does not add its https URL while it reaches its peer only in clear text', async () => {
  expect(await addHttpsUrl('https://b:2380')).toEqual({
    proposals: [],
    notices: ['this member cannot move to TLS'],
  });
});
