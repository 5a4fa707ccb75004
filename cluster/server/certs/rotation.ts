// Rotates certificates at runtime: reloads the files that flags name, and renews generated
// certificates before they expire. The server's CA lasts ten years and is extended only at startup.
import { X509Certificate } from 'node:crypto';
import { dayMs } from '../../../runtime/time/time-units.ts';
import type { Config } from '../../flags/config.ts';
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { isFresh, openPki, type Pki, type PkiOptions } from '../../../apiserver/pki/pki.ts';
import { sleep, systemTimeMs } from '../../../runtime/time/clock.ts';
import { watchFiles } from '../file-watcher.ts';
import {
  checkCertificate,
  parseKeyPair,
  servingCertFlag,
  assertDistinctProxyCas,
  servingFilesOf,
  type MutableCredentials,
} from './credential-files.ts';
import type { CaBundle, CaBundleDeps } from './ca-bundle.ts';

/** A Pki that always returns the latest certificates. */
export class RenewablePki implements Pki {
  #options: Omit<PkiOptions, 'nowMs'>;
  #pki: Pki;

  private constructor(options: Omit<PkiOptions, 'nowMs'>, pki: Pki) {
    this.#options = options;
    this.#pki = pki;
  }

  static async open(options: Omit<PkiOptions, 'nowMs'>): Promise<RenewablePki> {
    return new RenewablePki(options, await openPki({ ...options, nowMs: systemTimeMs() }));
  }

  get authority(): string {
    return this.#pki.authority;
  }

  get authorityKey(): string {
    return this.#pki.authorityKey;
  }

  get authorityIssuers(): string {
    return this.#pki.authorityIssuers;
  }

  get serving(): KeyPair {
    return this.#pki.serving;
  }

  get admin(): KeyPair {
    return this.#pki.admin;
  }

  /** Reads the CA from its files again, and issues the certificates that it has not signed. */
  async reopen(): Promise<void> {
    this.#pki = await openPki({ ...this.#options, nowMs: systemTimeMs() });
  }

  /**
   * Returns false if the current certificates are valid for more than a month, and cover `moreHosts`.
   * Later renewals keep those hosts.
   */
  async renew(nowMs: number, moreHosts: readonly string[] = []): Promise<boolean> {
    this.#options = {
      ...this.#options,
      hosts: [...new Set([...this.#options.hosts, ...moreHosts])],
    };
    const current = this.#pki;
    const renewed = await openPki({ ...this.#options, nowMs, current });
    // The CA may have been replaced meanwhile.
    if (current !== this.#pki) return false;
    if (renewed.serving === this.serving && renewed.admin === this.admin) return false;
    this.#pki = renewed;
    return true;
  }
}

export interface RotationDeps extends Omit<CaBundleDeps, 'credentials'> {
  readonly credentials: MutableCredentials;
  readonly pki: Pki & Pick<RenewablePki, 'renew' | 'reopen'>;
  /** `renewed()` makes the listener, the authenticator and subscribers load the new certificates. */
  readonly trust: Pick<CaBundle, 'renewed'>;
}

/** Watches the files of a flag. When they change, it passes the result of `read` to `apply`. */
type WatchFlagFiles = <T>(
  files: readonly [flag: string, ...paths: string[]],
  contentsInUse: readonly string[],
  read: (contents: readonly string[]) => T,
  apply: (value: T) => void,
) => void;

/** Runs until the server stops. */
export function startCertificateRotation(config: Config, deps: RotationDeps): void {
  void renewGeneratedCertificates(deps);
  const { credentials, trust, clock, log, lifetime } = deps;
  const { clientCaFile, frontProxy } = config;
  const watchDeps = { clock, log, signal: lifetime.signal };
  const watch: WatchFlagFiles = ([flag, ...paths], contentsInUse, read, apply) => {
    const onChange = (value: ReturnType<typeof read>): void => {
      apply(value);
      trust.renewed();
    };
    void watchFiles({ ...watchDeps, flag, paths, read, onChange }, contentsInUse);
  };
  const files = servingFilesOf(config);
  const { serving } = credentials;
  if (files && serving)
    watch(
      [servingCertFlag(config), files.certificate, files.key],
      [serving.certificate, serving.key],
      parseKeyPair,
      (pair) => (credentials.serving = pair),
    );
  watchKubeletAndProxyFiles(config, credentials, watch);
  /** Repeats the startup check that no CA signs both front proxies and users. */
  const requireDistinctCas = (proxies: readonly string[], clients: readonly string[]): void => {
    if (frontProxy.allowedNames.length === 0)
      assertDistinctProxyCas(proxies, [deps.pki.authority, ...clients]);
  };
  if (clientCaFile !== undefined)
    watch(
      ['client-ca-file', clientCaFile],
      credentials.clientAuthorities,
      (contents) => {
        const clients = parseCaBundle(contents);
        requireDistinctCas(credentials.proxyAuthorities, clients);
        return clients;
      },
      (cas) => {
        credentials.clientAuthorities = cas;
      },
    );
  if (frontProxy.caFile !== undefined)
    watch(
      ['requestheader-client-ca-file', frontProxy.caFile],
      credentials.proxyAuthorities,
      (contents) => {
        const proxies = parseCaBundle(contents);
        requireDistinctCas(proxies, credentials.clientAuthorities);
        return proxies;
      },
      (cas) => {
        credentials.proxyAuthorities = cas;
      },
    );
}

/** Watches the client certificates for kubelets and aggregated API servers, and the kubelet CA. */
function watchKubeletAndProxyFiles(
  config: Config,
  credentials: MutableCredentials,
  watch: WatchFlagFiles,
): void {
  for (const [name, paths] of [
    ['kubeletClient', config.kubelet.clientFiles],
    ['proxyClient', config.aggregation?.clientFiles],
  ] as const) {
    const current = credentials[name];
    if (paths && current)
      watch(
        [paths.certificate.flag, paths.certificate.path, paths.key.path],
        [current.certificate, current.key],
        parseKeyPair,
        (pair) => (credentials[name] = pair),
      );
  }
  if (config.kubelet.caFile !== undefined)
    watch(
      ['kubelet-certificate-authority', config.kubelet.caFile],
      [credentials.kubeletCa ?? ''],
      parseCaBundle,
      ([pem]) => (credentials.kubeletCa = pem),
    );
}

const parseCaBundle = ([pem = '']: readonly string[]): readonly string[] => [checkCertificate(pem)];

const clockPollIntervalMs = 2_000;

/** Checks the certificates daily, and whenever the wall clock is set, which no timer would notice. */
async function renewGeneratedCertificates({
  pki,
  trust,
  clock,
  lifetime,
  log,
}: RotationDeps): Promise<void> {
  // The clock may also be set while the server waits for a quorum, so the first poll always checks.
  let checkedAtMs = -Infinity;
  for (;;) {
    await sleep(clock, clockPollIntervalMs, lifetime.signal);
    if (lifetime.signal.aborted) return;
    const nowMs = systemTimeMs();
    if (nowMs >= checkedAtMs && nowMs < checkedAtMs + dayMs) continue;
    checkedAtMs = nowMs;
    if (!isFresh({ certificate: pki.authority }, nowMs)) {
      const { validFrom, validTo } = new X509Certificate(pki.authority);
      if (nowMs < Date.parse(validFrom))
        log('CA certificate is not valid yet', { from: validFrom });
      else log('CA certificate expires soon', { at: validTo });
    }
    try {
      if (await pki.renew(nowMs)) trust.renewed();
    } catch (error) {
      log('failed to renew certificates', {}, error);
    }
  }
}
