// The CAs that verify a server for which the user names none. Node.js trusts only its own list by
// default, while kubectl and kube-apiserver use the system's. The locations are those of Go's
// crypto/x509.
import { readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import tls from 'node:tls';
import { maxSettingsBytes, readInputFile } from '../files/read-input.ts';

/** These hold the bundle of each common Linux distribution, and the certificates added to it. */
const defaultDirectories = ['/etc/ssl/certs', '/etc/pki/tls/certs'];
const defaultFiles = ['/etc/ssl/ca-bundle.pem', '/etc/ssl/cert.pem'];

const certificatePattern = /-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g;

export interface RootLocations {
  readonly files: readonly string[];
  readonly directories: readonly string[];
}

export function systemRootLocations(): RootLocations {
  const {
    SSL_CERT_FILE: file,
    SSL_CERT_DIR: directories,
    NODE_EXTRA_CA_CERTS: extra,
  } = process.env;
  return {
    files: [...(file ? [file] : defaultFiles), ...(extra ? [extra] : [])],
    directories: directories ? directories.split(delimiter) : defaultDirectories,
  };
}

/** Returns the certificates of Node.js and of the system, in PEM. */
export function readSystemRoots({ files, directories }: RootLocations): string[] {
  const texts = [...files, ...directories.flatMap(listFiles)].map(readIfPossible);
  const all = [...tls.rootCertificates, ...readPlatformStore(), ...texts].join('');
  // Most certificates occur several times, with other line breaks, and parsing each one is slow.
  const byContent = new Map<string, string>();
  for (const [pem, base64 = ''] of all.matchAll(certificatePattern))
    byContent.set(base64.replaceAll(/\s/g, ''), pem);
  return [...byContent.values()];
}

/** Most of the locations do not exist on any one system. */
function listFiles(directory: string): string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name));
  } catch {
    return [];
  }
}

function readIfPossible(path: string): string {
  try {
    return readInputFile(path, maxSettingsBytes).toString('latin1');
  } catch {
    return '';
  }
}

/** On Linux, the files above are the system's store. */
const readPlatformStore = (): readonly string[] =>
  process.platform === 'linux' ? [] : tls.getCACertificates('system');
