// The generated CA by which extension API servers recognize this server. It is separate from the
// cluster CA, and never authenticates a request to this server. Each server has its own, and shares
// the certificate through the store.
import { join } from 'node:path';
import type { Config } from '../../flags/config.ts';
import { createClientCertificate, type KeyPair } from '../../../apiserver/pki/certificates.ts';
import {
  frontProxyCaName,
  frontProxyClientName,
  leafValidityDays,
  openCa,
  validity,
} from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import type { ServerContext } from '../server-context.ts';
import { issueOnDemand } from './client-certificates.ts';
import {
  caCertificates,
  publishAndWatch,
  toOwnKey,
  type SharedPemOptions,
} from './shared-ca-bundle.ts';

/** Returns a function that provides the client certificate. */
export async function openFrontProxyCa(
  { dataDir, inMemory }: Config,
  { store, clock, lifetime, log, credentials, keyUsers }: ServerContext,
  root: string,
  onChange: () => void,
): Promise<() => Promise<KeyPair>> {
  const directory = inMemory ? undefined : dataDir && join(dataDir, 'pki');
  const open = (): Promise<KeyPair> =>
    openCa(
      { directory, persists: true, nowMs: systemTimeMs() },
      'front-proxy-ca',
      frontProxyCaName,
    );
  let ca = await open();
  const options: SharedPemOptions = {
    pemType: { ...caCertificates, keyPrefix: '.front-proxy-cas' },
    store,
    clock,
    signal: lifetime.signal,
    root,
    log,
    dataDir,
    getOwnPem: () => ca.certificate,
    onChange: (certificates) => {
      credentials.generatedProxyCas = certificates;
      onChange();
    },
  };
  credentials.generatedProxyCas = inMemory ? [ca.certificate] : await publishAndWatch(options);
  const reopen = async (): Promise<void> => {
    ca = await open();
  };
  keyUsers?.keys.push(toOwnKey(options, reopen));
  const subject = { commonName: frontProxyClientName };
  return issueOnDemand(
    () => ca.certificate,
    (nowMs) =>
      Promise.resolve(createClientCertificate(ca, subject, validity(nowMs, leafValidityDays))),
  );
}
