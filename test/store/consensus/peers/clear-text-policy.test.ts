import { Socket } from 'node:net';
import { expect, it } from '@jest/globals';
import { ClearTextPolicy } from '../../../../store/consensus/peers/clear-text-policy.js';
import { SteppedClock } from '../../../support/clocks/stepped-clock.js';

const urlsOf = (host) => [`http://${host}:2380`, `https://${host}:2380`];

it('an open clear-text connection is closed after a grace period, once all peers have TLS', () => {
  const clock = new SteppedClock(0);
  const policy = new ClearTextPolicy(urlsOf('a'), clock, 1000);
  const socket = new Socket();
  policy.setPeers([{ id: 2n, urls: ['http://b:2380'] }]);
  expect(policy.admit(socket)).toBe(true);
  expect(policy.toDialUrls(urlsOf('c'))).toEqual(['https://c:2380', 'http://c:2380']);

  policy.setPeers([{ id: 2n, urls: urlsOf('b') }]);
  expect(policy.toDialUrls(urlsOf('c'))).toEqual(['https://c:2380']);
  clock.advance(999);
  expect(socket.destroyed).toBe(false);
  clock.advance(1);
  expect(socket.destroyed).toBe(true);
});
