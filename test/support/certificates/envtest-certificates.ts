// Writes the files that Go's envtest creates before it starts an API server: a client CA, a serving
// certificate and a ServiceAccount signing key. Test users get certificates from the client CA.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
  type KeyPair,
} from '../../../apiserver/pki/certificates.ts';
import { formatKubeconfig } from '../../../apiserver/pki/kubeconfig.ts';
import { validity } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';

export class EnvtestCertificates {
  readonly #valid = validity(systemTimeMs(), 7);
  readonly #clients = createCa('client-ca', this.#valid);
  readonly #servers = createCa('server-ca', this.#valid);

  readonly directory: string;

  constructor(directory: string) {
    this.directory = directory;
  }

  async write(): Promise<void> {
    await mkdir(this.directory);
    const hosts = ['localhost', '127.0.0.1'];
    const pairs: Readonly<Record<string, KeyPair>> = {
      'client-cert-auth-ca': this.#clients,
      apiserver: createServerCertificate(this.#servers, 'localhost', hosts, this.#valid),
      'sa-signer': createCa('sa-signer', this.#valid),
    };
    for (const [name, { certificate, key }] of Object.entries(pairs)) {
      await writeFile(join(this.directory, `${name}.crt`), certificate);
      await writeFile(join(this.directory, `${name}.key`), key);
    }
  }

  /** Returns the server's CA certificate and a new key pair of the user. */
  credentials(commonName: string, ...organizations: string[]): { ca: string; client: KeyPair } {
    const subject = { commonName, organizations };
    const client = createClientCertificate(this.#clients, subject, this.#valid);
    return { ca: this.#servers.certificate, client };
  }

  /** Writes a kubeconfig for the user and returns its path. */
  async user(url: string, commonName: string, ...organizations: string[]): Promise<string> {
    const { ca: authority, client } = this.credentials(commonName, ...organizations);
    const path = join(this.directory, `${commonName}.kubeconfig`);
    await writeFile(path, formatKubeconfig({ url, authority, user: commonName, client }));
    return path;
  }
}
