// Creates certificates for an etcd that requires client certificates, and for one client.
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../apiserver/pki/certificates.ts';
import type { EtcdClientTls } from '../../../store/index.ts';
import type { EtcdTls } from '../programs/etcd-process.ts';

export interface EtcdTlsFixture {
  /** The caller must remove this directory. */
  readonly folder: string;
  readonly server: EtcdTls;
  readonly clientFiles: EtcdTls;
  readonly client: EtcdClientTls;
}

export async function makeEtcdTls(): Promise<EtcdTlsFixture> {
  const folder = await mkdtemp(join(tmpdir(), 'frontdesk-etcd-tls-'));
  const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
  const authority = createCa('ca', valid);
  const server = createServerCertificate(authority, 'etcd', ['127.0.0.1'], valid);
  const client = createClientCertificate(authority, { commonName: 'client' }, valid);
  const writePem = async (name: string, content: string): Promise<string> => {
    const path = join(folder, name);
    await writeFile(path, content);
    return path;
  };
  const ca = await writePem('ca.pem', authority.certificate);
  const clientFiles = {
    ca,
    cert: await writePem('client.pem', client.certificate),
    key: await writePem('client-key.pem', client.key),
  };
  return {
    folder,
    server: {
      ca,
      cert: await writePem('server.pem', server.certificate),
      key: await writePem('server-key.pem', server.key),
    },
    clientFiles,
    client: {
      ca: await readFile(ca),
      cert: await readFile(clientFiles.cert),
      key: await readFile(clientFiles.key),
    },
  };
}
