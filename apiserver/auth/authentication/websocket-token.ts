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
  const [encoded, ...duplicates] = names.filter((name) => name.startsWith(prefix));
  if (encoded === undefined) return { token: undefined, others };
  const base64Token = encoded.slice(prefix.length);
  // Another subprotocol is required, because the response must select one and must not echo the
  // token.
  const isValid = duplicates.length === 0 && others.length > 0 && /^[\w-]+$/.test(base64Token);
  return { token: isValid ? Buffer.from(base64Token, 'base64url').toString() : '', others };
}
