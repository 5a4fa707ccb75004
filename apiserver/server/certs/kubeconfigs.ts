// Generates kubeconfigs with client certificates. Certificates use the system time, not the
// cluster's injected clock, because TLS verification does too.
import { kubeconfigText } from '../../pki/kubeconfig.js';
import { issueClientCertificate, type Pki } from '../../pki/pki.js';
import { systemTimeMs } from '../../../store/index.js';
import type { Trust } from './ca-bundle.js';

export class Kubeconfigs {
  readonly #url: string;
  readonly #trust: Pick<Trust, 'ofServer'>;
  readonly #pki: Pki;

  constructor(url: string, trust: Pick<Trust, 'ofServer'>, pki: Pki) {
    this.#url = url;
    this.#trust = trust;
    this.#pki = pki;
  }

  ofAdmin(): string {
    return this.#text('frontdesk-admin', this.#pki.admin);
  }

  /** Issues a certificate for any username. The user does not have to be registered. */
  async of(name: string, groups: readonly string[]): Promise<string> {
    const subject = { commonName: name, organizations: groups };
    return this.#text(name, await issueClientCertificate(this.#pki, subject, systemTimeMs()));
  }

  #text(user: string, client: Pki['admin']): string {
    return kubeconfigText({ url: this.#url, authority: this.#trust.ofServer, user, client });
  }
}
