// The lines of a script that start Node. Node reads all certificate authorities that it trusts at its first use of TLS, and those of
// NODE_EXTRA_CA_CERTS before anything else: up to a third of a control plane's start, which hardly ever needs one. Where the system
// keeps them by their names (Debian, Ubuntu, Alpine), OpenSSL is told to look there for the one it needs.
import { shellWord } from '../../apiserver/object/shell-word.js';

const folder = '/etc/ssl/certs';
/** The same authorities in one file; both are written by update-ca-certificates. */
export const systemBundle = `${folder}/ca-certificates.crt`;

/** Who names a file of his own, or tells Node whom to trust, is started as he says. */
const isOnlyTheSystems = [
  `[ -f ${systemBundle} ]`,
  `[ "\${NODE_EXTRA_CA_CERTS:-${systemBundle}}" = ${systemBundle} ]`,
  `[ "\${SSL_CERT_FILE:-${systemBundle}}" = ${systemBundle} ]`,
  `[ "\${NODE_OPTIONS#*-ca}" = "$NODE_OPTIONS" ]`,
].join(' &&\n  ');

/** Nearly all that a start makes stays: in the room that V8 begins with it is collected a dozen times, for 100 ms. */
const roomForStart = '--min-semi-space-size=16';

/** The script's own arguments follow `words`. */
export function startNode(words: readonly string[]): string {
  const node = `${shellWord(process.execPath)} ${roomForStart}`;
  const rest = `${words.map(shellWord).join(' ')} "$@"`;
  return `if ${isOnlyTheSystems}; then
  unset NODE_EXTRA_CA_CERTS
  export SSL_CERT_FILE=/dev/null SSL_CERT_DIR="${folder}\${SSL_CERT_DIR:+:$SSL_CERT_DIR}"
  exec ${node} --use-openssl-ca ${rest}
fi
exec ${node} ${rest}`;
}
