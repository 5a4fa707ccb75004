// Chooses a forward proxy for an outgoing connection, and opens a tunnel through it. The variables
// follow Go's golang.org/x/net/http/httpproxy, so that kubectl and frontdesk choose alike.
//
// A server asks this file for its connections to the outside: OIDC issuers, webhooks with a URL and
// the trace collector. It reaches the parts of its cluster directly: peers, etcd, kubelets, Pods and
// Services.
import { EventEmitter } from 'node:events';
import type { ClientRequest } from 'node:http';
import { BlockList, isIP, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions, type TLSSocket } from 'node:tls';
import { forwardAbort } from '../concurrency/forward-abort.ts';
import { errorMessage } from '../text/error-message.ts';
import { hostAndPort } from './host-and-port.ts';
import { clientTlsOptions, serverNameOf } from './tls-options.ts';

type Environment = Readonly<Record<string, string | undefined>>;
type Address = ReturnType<typeof hostAndPort>;

const loopback = ['localhost', '127.0.0.0/8', '::1'];

/**
 * Returns the proxy that HTTPS_PROXY or HTTP_PROXY sets for `target`, or undefined for a direct
 * connection. Loopback and the hosts in NO_PROXY are always reached directly.
 *
 * @throws If the variable that applies does not hold the URL of an HTTP or HTTPS proxy.
 */
export function chooseProxy(target: URL, env: Environment = process.env): URL | undefined {
  const read = (name: string): string =>
    [env[name], env[name.toLowerCase()]].find((value) => value !== undefined && value !== '') ?? '';
  const variable = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  if (read(variable) === '') return undefined;
  const address = hostAndPort(target.href);
  const exemptions = [...loopback, ...(read('NO_PROXY').match(/[^\s,]+/g) ?? [])];
  if (exemptions.some((entry) => isExempt(address, entry.toLowerCase()))) return undefined;
  return parseProxyUrl(read(variable), variable);
}

/**
 * Accepts `host:port` as an HTTP proxy.
 *
 * @param setting Names the source of `text` in an error, which omits `text` because of its password.
 */
export function parseProxyUrl(text: string, setting: string): URL {
  const withScheme = text.includes('://') ? text : `http://${text}`;
  if (!URL.canParse(withScheme)) throw new Error(`${setting} is not a valid URL`);
  const url = new URL(withScheme);
  if (url.protocol !== 'http:' && url.protocol !== 'https:')
    throw new Error(
      `${setting} is a ${url.protocol}// URL, but only http:// and https:// proxies are supported`,
    );
  return url;
}

/** An entry is `*`, a CIDR block, or an IP address or a domain with an optional port. */
function isExempt({ host, port }: Address, entry: string): boolean {
  if (entry === '*') return true;
  const [, network, prefix] = /^(.+)\/(\d+)$/.exec(entry) ?? [];
  if (network !== undefined) return isInSubnet(host, network, Number(prefix));
  if (isIP(entry) !== 0) return isInSubnet(host, entry);
  const [, name = '', entryPort] = /^\[?(.*?)\]?(?::(\d+))?$/.exec(entry) ?? [];
  if (entryPort !== undefined && Number(entryPort) !== port) return false;
  if (isIP(name) !== 0) return isInSubnet(host, name);
  // `example.com` matches that host and its subdomains, and `.example.com` only the subdomains.
  return isIP(host) === 0 && (host === name || host.endsWith(name.replace(/^(?:\*?\.)?/, '.')));
}

/** Without `prefixBits`, the subnet is a single address. */
function isInSubnet(host: string, network: string, prefixBits?: number): boolean {
  const familyOf = (ip: string): 'ipv4' | 'ipv6' => (isIP(ip) === 4 ? 'ipv4' : 'ipv6');
  const maxBits = isIP(network) === 4 ? 32 : 128;
  const bits = prefixBits ?? maxBits;
  if (isIP(host) === 0 || isIP(network) === 0 || bits > maxBits) return false;
  const subnet = new BlockList();
  subnet.addSubnet(network, bits, familyOf(network));
  return subnet.check(host, familyOf(host));
}

/**
 * Resolves to a socket that is connected to `target` through a CONNECT request. The caller adds TLS
 * with `tls.connect({ socket, host })`. `signal` has no effect once the tunnel is open.
 */
export async function openTunnel(
  proxy: URL,
  target: Address,
  signal: AbortSignal,
): Promise<Socket> {
  const { HttpsProxyAgent } = await import('https-proxy-agent');
  const opening = new AbortController();
  const stopForwarding = forwardAbort(signal, opening);
  // Safe because the agent uses the request only to report the proxy's response as an event.
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment
  const request = new EventEmitter() as ClientRequest;
  let status = 0;
  request.once('proxyConnect', ({ statusCode }: { statusCode: number }) => (status = statusCode));
  try {
    const agent = new HttpsProxyAgent(proxy, {
      ...(proxy.protocol === 'https:' && clientTlsOptions()),
      signal: opening.signal,
    });
    const socket = await agent.connect(request, { ...target, secureEndpoint: false });
    if (status !== 200) throw new Error(`it returned ${status}`);
    return socket;
  } catch (cause) {
    signal.throwIfAborted();
    throw new Error(
      `cannot reach ${target.host} through the proxy ${proxy.host}: ${errorMessage(cause)}`,
      { cause },
    );
  } finally {
    stopForwarding();
  }
}

/**
 * Opens a TLS connection to the host of an https:// URL, through the proxy that applies to it. The
 * handshake is still pending. `signal` has no effect once the socket has been returned.
 */
export async function connectTlsTo(
  url: URL,
  tls: ConnectionOptions,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const address = hostAndPort(url.href);
  const proxy = chooseProxy(url);
  const tunnel = proxy && { socket: await openTunnel(proxy, address, signal) };
  return connectTls({ servername: serverNameOf(address.host), ...tls, ...address, ...tunnel });
}
