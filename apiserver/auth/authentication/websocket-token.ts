// Reads a bearer token from the WebSocket subprotocols, as kube-apiserver does. Browsers cannot set
// headers on a WebSocket, but they can offer subprotocols.
const prefix = 'base64url.bearer.authorization.k8s.io.';

export interface OfferedProtocols {
  /** Undefined if no token was offered, and empty if the offer is malformed. */
  readonly token: string | undefined;
  readonly others: readonly string[];
}

/** Parses the Sec-WebSocket-Protocol header. */
export function offeredProtocols(header = ''): OfferedProtocols {
  const names = header.split(',').map((name) => name.trim());
  const others = names.filter((name) => name !== '' && !name.startsWith(prefix));
  const [encoded, ...more] = names.filter((name) => name.startsWith(prefix));
  if (encoded === undefined) return { token: undefined, others };
  const text = encoded.slice(prefix.length);
  // Another subprotocol is required, because the response must select one and must not echo the
  // token.
  const isGood = more.length === 0 && others.length > 0 && /^[\w-]+$/.test(text);
  return { token: isGood ? Buffer.from(text, 'base64url').toString() : '', others };
}
