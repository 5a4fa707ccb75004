// The lines of a script that start Node. Node reads all certificate authorities that it trusts at its first use of TLS, and those of
// NODE_EXTRA_CA_CERTS before anything else: up to a third of a control plane's start, which hardly ever needs one. Where the system
// keeps them by their names (Debian, Ubuntu, Alpine), OpenSSL is told to look there for the one it needs.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellWord } from '../../apiserver/apimachinery/shell-quote.js';

const systemFolder = '/etc/ssl/certs';

/** Nearly all that a start makes stays: in the room that V8 begins with it is collected a dozen times, for 100 ms. */
const roomForStart = '--min-semi-space-size=16';

/** The script's own arguments follow `words`. `folder`: of the system's authorities. */
export function startNode(words: readonly string[], folder = systemFolder): string {
  const node = `${shellWord(process.execPath)} ${roomForStart}`;
  const rest = `${words.map(shellWord).join(' ')} "$@"`;
  const bundle = join(folder, 'ca-certificates.crt');
  if (!hasAllByName(folder, bundle)) return `exec ${node} ${rest}`;
  // Who names a file of his own, or tells Node whom to trust, is started as he says.
  return `bundle=${shellWord(bundle)}
if [ "\${NODE_EXTRA_CA_CERTS:-$bundle}" = "$bundle" ] && [ "\${SSL_CERT_FILE:-$bundle}" = "$bundle" ] &&
  [ "\${NODE_OPTIONS#*-ca}" = "$NODE_OPTIONS" ]; then
  unset NODE_EXTRA_CA_CERTS
  export SSL_CERT_FILE=/dev/null SSL_CERT_DIR=${shellWord(folder)}"\${SSL_CERT_DIR:+:$SSL_CERT_DIR}"
  exec ${node} --use-openssl-ca ${rest}
fi
exec ${node} ${rest}`;
}

/** update-ca-certificates writes both alike; in containers people add to the one file by hand. */
function hasAllByName(folder: string, bundle: string): boolean {
  try {
    const names = readdirSync(folder).filter((name) => /^[0-9a-f]{8}\.\d+$/.test(name));
    const named = new Set(names.flatMap((name) => certificatesIn(join(folder, name))));
    const all = certificatesIn(bundle);
    return all.length > 0 && all.every((certificate) => named.has(certificate));
  } catch {
    // Another system.
    return false;
  }
}

const certificatesIn = (path: string): readonly string[] =>
  readFileSync(path, 'latin1')
    .replaceAll(/\s/g, '')
    .match(/-----BEGINCERTIFICATE-----[^-]+/g) ?? [];
