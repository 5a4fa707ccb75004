// The credentials of `serve --join`: the CA that a new member receives, and the client certificate
// with which it would return from a lost disk.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { pemBlocks } from '../../../apiserver/apimachinery/pem.ts';
import { readCredentials, readServerEndpoint } from '../../../apiserver/kubeconfig/connection.ts';
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { readFileIfExists, renewBeforeMs, saveReceivedCa } from '../../../apiserver/pki/pki.ts';
import { readClientConfig } from '../../../client/transport/kubeconfig-loader.ts';
import type { JoinTarget } from '../../../store/index.ts';
import type { Config } from '../../flags/config.ts';
import type { Log, LogMessage } from '../logger.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { dayMs } from '../../../runtime/time/time-units.ts';
import { ignoreInGit, writtenNames } from '../../../runtime/files/git-ignore.ts';

/** The server that --join names, with what this server needs to know of its credentials. */
export interface ServerJoinTarget extends JoinTarget {
  /** Returns the cluster's CA if this member has asked for it in order to join with TLS. */
  heldCa(): KeyPair | undefined;
  /** Returns the client certificate that the kubeconfig had at the last request. */
  clientCertificate(): string | undefined;
}

export type CaAnswer =
  | { readonly type: 'ca'; readonly ca: KeyPair }
  | { readonly type: 'none'; readonly reason: string };

/**
 * A member that has a CA keeps it. If the server withholds its CA, the start creates one.
 * @param kubeconfig Undefined for a token.
 */
export async function receiveCa(
  { dataDir = '', servingFiles }: Config,
  kubeconfig: string | undefined,
  requestCa: () => Promise<CaAnswer>,
  log: Log,
): Promise<void> {
  const directory = join(dataDir, 'pki');
  const warn = (message: LogMessage, reason: string): void => {
    if (servingFiles) return;
    log(message, {
      reason,
      effect:
        "copied kubeconfigs, including those of --join, and a load balancer's CA file do not trust this member",
      advice: `stop it, copy another member's pki/ca.crt and pki/ca.key to ${directory}, and start it again`,
    });
  };
  const key = await readFileIfExists(join(directory, 'ca.key'));
  if (key !== undefined) {
    // The start reports a key or a certificate that cannot be parsed.
    if (
      kubeconfig !== undefined &&
      (await distrustsCa(kubeconfig, directory, key).catch(() => false))
    )
      warn(
        "this member's CA is not the cluster's",
        `${directory} already had a CA, which ${kubeconfig} does not trust`,
      );
    return;
  }
  const answer = await requestCa();
  if (answer.type === 'ca') await saveReceivedCa(directory, answer.ca);
  else warn('this member has a new CA', answer.reason);
  // The key stays even if the join then fails.
  ignoreInGit(dataDir, writtenNames.pki);
}

/** Compares keys, because a CA's certificate changes when it is extended. */
async function distrustsCa(kubeconfig: string, directory: string, key: string): Promise<boolean> {
  const { ca: bundle } = await readServerEndpoint((await readClientConfig(kubeconfig)).cluster);
  if (bundle === undefined) return false;
  const certificate = await readFileIfExists(join(directory, 'ca.crt'));
  // An operator's CA may be an intermediate of one in the bundle.
  const isOwnCaOrIssuer = (trusted: X509Certificate): boolean =>
    trusted.checkPrivateKey(createPrivateKey(key)) ||
    (certificate !== undefined && new X509Certificate(certificate).verify(trusted.publicKey));
  return ![...pemBlocks(bundle)].some(({ text }) => isOwnCaOrIssuer(new X509Certificate(text)));
}

/**
 * Returns a check that warns at most once a day, from 30 days before the certificate expires. It
 * resolves to that certificate.
 */
export function createExpiryCheck(
  kubeconfig: string,
  clock: Clock,
  log: Log,
): () => Promise<string | undefined> {
  let nextWarningMs = -Infinity;
  return async () => {
    // The request to the server reports a kubeconfig that cannot be read.
    const certificate = await readClientCertificate(kubeconfig).catch(() => undefined);
    if (certificate === undefined) return undefined;
    const expiresAtMs = Date.parse(certificate.validTo);
    const isDue = expiresAtMs - clock.now() <= renewBeforeMs && clock.monotonic() >= nextWarningMs;
    if (!isDue) return certificate.toString();
    nextWarningMs = clock.monotonic() + dayMs;
    log('the client certificate of --join must be renewed', {
      kubeconfig,
      expiry: new Date(expiresAtMs).toISOString(),
      advice: "copy a member's current kubeconfig to that file again. No restart is needed",
    });
    return certificate.toString();
  };
}

/** An exec plugin is not run, because it renews its certificates itself. */
async function readClientCertificate(kubeconfig: string): Promise<X509Certificate | undefined> {
  const { keyPair } = await readCredentials((await readClientConfig(kubeconfig)).user);
  return keyPair && new X509Certificate(keyPair.certificate);
}
