// Rotates certificates at runtime: reloads the files that flags name, and renews generated
// certificates before they expire. The server's CA lasts ten years and is replaced only at startup.
import { X509Certificate } from 'node:crypto';
import { dayMs } from '../../../runtime/time-units.js';
import type { Config } from '../../flags/config.js';
import type { KeyPair } from '../../pki/certificates.js';
import { isFresh, openPki, type Pki, type PkiOptions } from '../../pki/pki.js';
import { sleep, systemTimeMs } from '../../../runtime/clock.js';
import { watchFiles } from '../file-watcher.js';
import {
  checkCertificate,
  parseKeyPair,
  servingCertFlag,
  assertDistinctProxyCas,
  servingFilesOf,
  type MutableCredentials,
} from './credential-files.js';
import type { CaBundle, CaBundleDeps } from './ca-bundle.js';

/** A Pki that always returns the latest certificates. */
export class RenewablePki implements Pki {
  readonly #request: Omit<PkiOptions, 'nowMs'>;
  #pki: Pki;

  private constructor(request: Omit<PkiOptions, 'nowMs'>, pki: Pki) {
    this.#request = request;
    this.#pki = pki;
  }

  static async open(request: Omit<PkiOptions, 'nowMs'>): Promise<RenewablePki> {
    return new RenewablePki(request, await openPki({ ...request, nowMs: systemTimeMs() }));
  }

  get authority(): string {
    return this.#pki.authority;
  }

  get authorityKey(): string {
    return this.#pki.authorityKey;
  }

  get serving(): KeyPair {
    return this.#pki.serving;
  }

  get admin(): KeyPair {
    return this.#pki.admin;
  }

  /** Returns false if the current certificates are valid for more than a month. */
  async renew(nowMs: number): Promise<boolean> {
    const made = await openPki({ ...this.#request, nowMs, known: this.#pki });
    if (made.serving === this.serving && made.admin === this.admin) return false;
    this.#pki = made;
    return true;
  }
}

export interface RotationDeps extends Omit<CaBundleDeps, 'credentials'> {
  readonly credentials: MutableCredentials;
  readonly pki: RenewablePki;
  readonly trust: Pick<CaBundle, 'renewed'>;
}

/** Watches the files of a flag, whose contents in use are `known`. */
type Follow = <T>(
  files: readonly [flag: string, ...paths: string[]],
  known: readonly string[],
  read: (contents: readonly string[]) => T,
  take: (value: T) => void,
) => void;

/** Runs until the server stops. */
export function startCertificateRotation(config: Config, renewed: RotationDeps): void {
  void renewGeneratedCertificates(renewed);
  const { credentials, trust, clock, log, lifetime } = renewed;
  const { clientCaFile, frontProxy } = config;
  const following = { clock, log, signal: lifetime.signal };
  const follow: Follow = ([flag, ...paths], known, read, take) => {
    const changed = (value: ReturnType<typeof read>): void => {
      take(value);
      trust.renewed();
    };
    void watchFiles({ ...following, flag, paths, read, changed }, known);
  };
  const files = servingFilesOf(config);
  const { serving } = credentials;
  if (files && serving)
    follow(
      [servingCertFlag(config), files.certificate, files.key],
      [serving.certificate, serving.key],
      parseKeyPair,
      (pair) => (credentials.serving = pair),
    );
  followProxyFiles(config, credentials, follow);
  /** Repeats the startup check that user CAs and proxy CAs are distinct. */
  const checked = (all: readonly string[], proxies = all, clients = all): readonly string[] => {
    if (frontProxy.allowedNames.length === 0)
      assertDistinctProxyCas(proxies, [renewed.pki.authority, ...clients]);
    return all;
  };
  if (clientCaFile !== undefined)
    follow(
      ['client-ca-file', clientCaFile],
      credentials.clientAuthorities,
      (contents) => checked(parseCaBundle(contents), credentials.proxyAuthorities),
      (all) => {
        credentials.clientAuthorities = all;
      },
    );
  if (frontProxy.caFile !== undefined)
    follow(
      ['requestheader-client-ca-file', frontProxy.caFile],
      credentials.proxyAuthorities,
      (contents) => checked(parseCaBundle(contents), undefined, credentials.clientAuthorities),
      (all) => {
        credentials.proxyAuthorities = all;
      },
    );
}

function followProxyFiles(config: Config, credentials: MutableCredentials, follow: Follow): void {
  for (const [name, paths] of [
    ['kubeletClient', config.kubelet.clientFiles],
    ['proxyClient', config.aggregation?.clientFiles],
  ] as const) {
    const known = credentials[name];
    if (paths && known)
      follow(
        [paths.certificate.flag, paths.certificate.path, paths.key.path],
        [known.certificate, known.key],
        parseKeyPair,
        (pair) => (credentials[name] = pair),
      );
  }
  if (config.kubelet.caFile !== undefined)
    follow(
      ['kubelet-certificate-authority', config.kubelet.caFile],
      [credentials.kubeletCa ?? ''],
      parseCaBundle,
      ([pem]) => (credentials.kubeletCa = pem),
    );
}

const parseCaBundle = ([pem = '']: readonly string[]): readonly string[] => [checkCertificate(pem)];

async function renewGeneratedCertificates({
  pki,
  trust,
  clock,
  lifetime,
  log,
}: RotationDeps): Promise<void> {
  for (;;) {
    await sleep(clock, dayMs, lifetime.signal);
    if (lifetime.signal.aborted) return;
    if (!isFresh({ certificate: pki.authority }, systemTimeMs()))
      log('CA certificate expires soon', { at: new X509Certificate(pki.authority).validTo });
    try {
      if (await pki.renew(systemTimeMs())) trust.renewed();
    } catch (error) {
      log('failed to renew certificates', {}, error);
    }
  }
}
