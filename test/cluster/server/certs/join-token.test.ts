import { createCa } from '../../../../apiserver/pki/certificates.ts';
import { caCommonName, validity } from '../../../../apiserver/pki/pki.ts';
import {
  createJoinToken,
  hashCa,
  isValidJoinToken,
  parseJoinToken,
} from '../../../../cluster/server/certs/join-token.ts';
import { dayMs } from '../../../../runtime/time/time-units.ts';
import { createClusterCa } from '../../../support/certificates/cluster-ca.ts';

const nowMs = Date.UTC(2026, 0, 1);
const ca = createClusterCa();
const token = createJoinToken(ca, '[fd00::1]:6443', nowMs);

it("a token needs no quotes, and names its server and the CA's key", () => {
  expect(token).toMatch(/^[\w.-]+$/);
  const extended = createCa(caCommonName, validity(nowMs, 9999), ca.key);
  expect(parseJoinToken(token)).toMatchObject({
    address: '[fd00::1]:6443',
    caHash: hashCa(extended.certificate),
  });
});

it('a token is valid for 24 hours, and only for its CA', () => {
  expect(isValidJoinToken(token, ca.key, nowMs + dayMs - 1)).toBe(true);
  expect(isValidJoinToken(token, ca.key.replaceAll('\n', '\r\n'), nowMs)).toBe(true);
  expect(isValidJoinToken(token, ca.key, nowMs + dayMs)).toBe(false);
  expect(isValidJoinToken(token, createClusterCa().key, nowMs)).toBe(false);
});

it('the expiry of a token cannot be changed', () => {
  const extended = token.replace(String(nowMs + dayMs), String(nowMs + 2 * dayMs));
  expect(isValidJoinToken(extended, ca.key, nowMs)).toBe(false);
});
