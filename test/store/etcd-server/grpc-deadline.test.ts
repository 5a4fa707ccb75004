import { once } from 'node:events';
import { connect } from 'node:http2';
import { methodType } from '../../../store/etcd-server/codec.ts';
import { extendDeadline } from '../../../store/etcd-server/grpc-deadline.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { runApi } from './running-api.ts';

it.each([
  ['49999u', '150m'],
  ['49999999n', '150m'],
  ['1n', '101m'],
  ['5S', '5100m'],
  ['2M', '120100m'],
  ['720H', undefined],
  ['soon', 'soon'],
])('grpc-timeout %s becomes %s', (timeout, expected) => {
  const headers = { 'grpc-timeout': timeout };
  extendDeadline(headers);
  expect(headers['grpc-timeout']).toBe(expected);
});

it('the server reports DEADLINE_EXCEEDED only after the deadline', async () => {
  const api = await runApi();
  onTestFinished(() => api.close());
  const session = connect(api.url);
  onTestFinished(() => session.destroy());
  // The request never ends, so only its deadline can end the call.
  const call = (timeout) =>
    session.request({
      ':method': 'POST',
      ':path': methodType('etcdserverpb.KV/Put').path,
      'content-type': 'application/grpc',
      'grpc-timeout': timeout,
    });
  const ended = [];
  const startMs = performance.now();
  const [distant, near] = [call('720H'), call('49999u')];
  distant.on('response', () => ended.push('720H'));
  const [headers] = await once(near, 'response');
  expect(performance.now() - startMs).toBeGreaterThan(100);
  expect([headers['grpc-status'], ended]).toEqual(['4', []]);
});
