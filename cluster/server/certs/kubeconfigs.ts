// Generates kubeconfigs with client certificates. Certificates use the system time, not the
// cluster's injected clock, because TLS verification does too.
import { adminUserName, formatKubeconfig } from '../../../apiserver/pki/kubeconfig.ts';
import { issueClientCertificate, type Pki } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import type { CaBundle } from './ca-bundle.ts';

export class Kubeconfigs {
  readonly #url: string;
  readonly #caBundle: Pick<CaBundle, 'serverCaPem'>;
  readonly #pki: Pki;

  constructor(url: string, caBundle: Pick<CaBundle, 'serverCaPem'>, pki: Pki) {
    this.#url = url;
    this.#caBundle = caBundle;
    this.#pki = pki;
  }

  forAdmin(namespace?: string): string {
    return this.#format(adminUserName, this.#pki.admin, namespace);
  }

  /** Issues a certificate for any username. The user does not have to be registered. */
  async forUser(name: string, groups: readonly string[]): Promise<string> {
    const subject = { commonName: name, organizations: groups };
    return this.#format(name, await issueClientCertificate(this.#pki, subject, systemTimeMs()));
  }

  #format(user: string, client: Pki['admin'], namespace?: string): string {
    return formatKubeconfig({
      url: this.#url,
      authority: this.#caBundle.serverCaPem,
      user,
      client,
      namespace,
    });
  }
}
