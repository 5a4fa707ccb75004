// Tests that certificate name verification and its errors match Go's.
import type { Certificate } from 'node:tls';
import { verifySan } from '../../../apiserver/webhook-client/verify-san.ts';

const subject = { CN: 'hook.ns.svc' } as Certificate; // Safe because no other fields are read.

it.each([
  ['hook.ns.svc', 'DNS:a, DNS:hook.ns.svc', undefined],
  ['hook.ns.svc', 'DNS:*.ns.svc', undefined],
  ['127.0.0.1', 'DNS:a, IP Address:127.0.0.1', undefined],
  ['hook.ns.svc', undefined, 'certificate relies on legacy Common Name field, use SANs instead'],
  ['a.svc', undefined, 'certificate is not valid for any names, but wanted to match a.svc'],
  ['a.svc', 'DNS:b, IP Address:1.2.3.4, DNS:c', 'certificate is valid for b, c, not a.svc'],
  ['127.0.0.1', 'IP Address:1.2.3.4', 'certificate is valid for 1.2.3.4, not 127.0.0.1'],
  [
    '127.0.0.1',
    'DNS:b',
    `cannot validate certificate for 127.0.0.1 because it doesn't contain any IP SANs`,
  ],
])('%s, where the alternative names are %s: %s', (name, subjectaltname, why) => {
  expect(verifySan(name, { subject, subjectaltname })?.message).toBe(why);
});
