// A root CA with two intermediate CAs, for tests of which certificates a CA bundle trusts.
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../apiserver/pki/certificates.ts';
import { createIntermediate } from './intermediate-ca.ts';

export const validity = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };

export const root = { ...createCa('root', validity), commonName: 'root' };
export const team = { ...createIntermediate('team', root, validity), commonName: 'team' };
export const sibling = { ...createIntermediate('sibling', root, validity), commonName: 'sibling' };

/** Issues a client certificate. `cert` is the leaf, and `chain` adds every CA above it. */
export const clientOf = (ca, commonName = 'bob') =>
  withChain(createClientCertificate(ca, { commonName }, validity), ca);

export const serverOf = (ca, hosts = ['127.0.0.1']) =>
  withChain(createServerCertificate(ca, 'server', hosts, validity), ca);

const withChain = ({ certificate, key }, ca) => ({
  key,
  cert: certificate,
  chain: certificate + ca.certificate + (ca === root ? '' : root.certificate),
});
