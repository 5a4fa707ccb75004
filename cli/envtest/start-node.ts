// Generates the shell commands that start Node.js for envtest.
//
// Node.js loads all trusted CAs on its first use of TLS, and NODE_EXTRA_CA_CERTS at startup. That
// takes up to a third of a control plane's startup, which rarely needs any of them. Where the
// system has a hashed certificate directory (Debian, Ubuntu, Alpine), OpenSSL is configured to look
// CAs up there on demand.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '../../runtime/shell/shell-quote.ts';
import { isStandalone } from '../process/own-command.ts';
import { testServerFlags } from '../../runtime/memory/v8-flags.ts';

const systemCertDir = '/etc/ssl/certs';

/** The script's own arguments are appended to `args`. `certDir` is the system's CA directory. */
export function startNodeScript(args: readonly string[], certDir = systemCertDir): string {
  // The standalone executable takes no Node.js flags, and NODE_OPTIONS does not accept these.
  const node = [shellQuote(process.execPath), ...(isStandalone() ? [] : testServerFlags)].join(' ');
  const nodeArgs = `${args.map(shellQuote).join(' ')} "$@"`;
  const bundle = join(certDir, 'ca-certificates.crt');
  if (!isBundleFullyHashed(certDir, bundle)) return `exec ${node} ${nodeArgs}`;
  // A CA file or CA option that the user has configured takes precedence.
  return `bundle=${shellQuote(bundle)}
if [ "\${NODE_EXTRA_CA_CERTS:-$bundle}" = "$bundle" ] && [ "\${SSL_CERT_FILE:-$bundle}" = "$bundle" ] &&
  [ "\${NODE_OPTIONS#*-ca}" = "$NODE_OPTIONS" ]; then
  unset NODE_EXTRA_CA_CERTS
  export SSL_CERT_FILE=/dev/null SSL_CERT_DIR=${shellQuote(certDir)}"\${SSL_CERT_DIR:+:$SSL_CERT_DIR}"
  export NODE_OPTIONS="$NODE_OPTIONS --use-openssl-ca"
fi
exec ${node} ${nodeArgs}`;
}

/**
 * Whether every CA in the bundle also has a hashed file. update-ca-certificates keeps the two in
 * sync, but container images often append to the bundle directly.
 */
function isBundleFullyHashed(certDir: string, bundle: string): boolean {
  try {
    const names = readdirSync(certDir).filter((name) => /^[0-9a-f]{8}\.\d+$/.test(name));
    const hashed = new Set(names.flatMap((name) => certificatesIn(join(certDir, name))));
    const bundled = certificatesIn(bundle);
    return bundled.length > 0 && bundled.every((certificate) => hashed.has(certificate));
  } catch {
    // This system has no such directory or bundle.
    return false;
  }
}

const certificatesIn = (path: string): readonly string[] =>
  readFileSync(path, 'latin1')
    .replaceAll(/\s/g, '')
    .match(/-----BEGINCERTIFICATE-----[^-]+/g) ?? [];
