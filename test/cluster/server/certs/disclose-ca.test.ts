import { parseFlags } from '../../../../cluster/flags/config.ts';
import { discloseCa, identifyJoiner } from '../../../../cluster/server/certs/disclose-ca.ts';
import { createJoinToken } from '../../../../cluster/server/certs/join-token.ts';
import { systemTimeMs } from '../../../../runtime/time/clock.ts';
import { createClusterCa } from '../../../support/certificates/cluster-ca.ts';

const ca = createClusterCa();
const pki = { authority: ca.certificate, authorityKey: ca.key };
const token = createJoinToken(ca, '127.0.0.1:6443', systemTimeMs());
const request = { headers: { authorization: `Bearer ${token}` } };
const identify = (verb, path) => identifyJoiner({ info: { verb, path }, request }, pki);

it('a join token authenticates only the request for the CA', () => {
  expect(identify('get', '/store/v1/ca')).toMatchObject({ name: 'frontdesk:join-token' });
  expect(identify('post', '/store/v1/ca')).toBeUndefined();
  expect(identify('post', '/store/v1/tokens')).toBeUndefined();
  expect(identify('get', '/store/v1/snapshot')).toBeUndefined();
});

it("the CA is not sent to a user who only has a join token's name and groups", () => {
  const config = parseFlags(['--cluster-address=127.0.0.1']);
  const disclose = (caller) => discloseCa({ request, ...caller }, config, {}, pki);
  const user = identify('get', '/store/v1/ca');
  expect(disclose({ user })).toEqual(ca);
  expect(() => disclose({ user: { ...user } })).toThrow('the CA is sent only for');
  expect(() => disclose({ user, impersonator: user })).toThrow('the CA is sent only for');
});
