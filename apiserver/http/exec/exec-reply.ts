// Serves a scripted command with the remote command protocol (v4 and v5 of channel.k8s.io), over
// WebSocket or SPDY. It is loaded on first use.
import { badRequest } from '../../apimachinery/api-error.ts';
import { offeredProtocols } from '../../auth/authentication/websocket-token.ts';
import { readBoolean } from '../../rest/query-options.ts';
import type { CommandOutput, ScriptedCommand } from '../../rest/rest-request.ts';
import type { Reply, RequestContext } from '../request-context.ts';
import type { UpgradeRequest } from '../transport/types.ts';
import { openSpdy } from './spdy.ts';
import type { Channel, Connection, ConnectionOptions } from './types.ts';
import { openWebSocket } from './websocket.ts';

const maxStdinBytes = 64 * 1024 * 1024;

/** @throws ApiError 400 if the request cannot be upgraded. */
export function execReply(context: RequestContext, command: ScriptedCommand): Reply {
  const { query, response } = context;
  const { upgrade } = response;
  if (
    upgrade === undefined ||
    !/^(?:websocket|SPDY\/3\.1)$/i.test(upgrade.request.headers.upgrade ?? '')
  )
    throw badRequest('Upgrade request required');
  const hasTty = readBoolean(query, 'tty') === true;
  const streams = (['stdin', 'stdout', 'stderr'] as const).filter(
    (name) => readBoolean(query, name) === true && !(hasTty && name === 'stderr'),
  );
  if (streams.length === 0)
    throw badRequest('you must specify at least 1 of stdin, stdout, stderr');
  const { open, protocol } = negotiate(upgrade);
  const channels: Channel[] = ['error', ...streams, ...(hasTty ? (['resize'] as const) : [])];
  const start = (): void => {
    const stdin = new Promise<Uint8Array>((resolve) => {
      const chunks: Uint8Array[] = [];
      let length = 0;
      const onStdinEnd = (): void => {
        resolve(Buffer.concat(chunks));
      };
      if (!streams.includes('stdin')) onStdinEnd();
      context.onFinish(onStdinEnd);
      open(upgrade, {
        protocol,
        channels,
        onStdin: (bytes) => {
          length += bytes.length;
          if (length > maxStdinBytes) context.disconnect();
          else chunks.push(bytes);
        },
        onStdinEnd,
        // Both transports can call this before `stdin` is assigned.
        onReady: (connection) =>
          void Promise.resolve().then(async () => {
            sendOutput(connection, await command(stdin), channels);
          }),
      });
    });
  };
  return { type: 'upgrade', code: 101, start };
}

function negotiate({ request: { headers } }: UpgradeRequest): {
  open: (upgrade: UpgradeRequest, options: ConnectionOptions) => void;
  protocol: string;
} {
  const isWebSocket = headers.upgrade?.toLowerCase() === 'websocket';
  const header = headers[isWebSocket ? 'sec-websocket-protocol' : 'x-stream-protocol-version'];
  const offered = offeredProtocols(String(header ?? '')).others;
  // Version 5 only adds a way to close stdin, which SPDY has anyway.
  const supported = [...(isWebSocket ? ['v5.channel.k8s.io'] : []), 'v4.channel.k8s.io'];
  const protocol = supported.find((name) => offered.includes(name));
  if (protocol === undefined)
    throw badRequest(`unable to upgrade: the client must offer ${supported.join(' or ')}`);
  return { open: isWebSocket ? openWebSocket : openSpdy, protocol };
}

function sendOutput(
  connection: Connection,
  { stdout, stderr, exitCode }: CommandOutput,
  channels: readonly Channel[],
): void {
  const send = (channel: Channel, text: string): void => {
    if (channels.includes(channel) && text !== '') connection.send(channel, Buffer.from(text));
  };
  send('stdout', stdout);
  // A terminal has only one output.
  send(channels.includes('resize') ? 'stdout' : 'stderr', stderr);
  const failure = {
    status: 'Failure',
    message: `command terminated with non-zero exit code: exit status ${exitCode}`,
    reason: 'NonZeroExitCode',
    details: { causes: [{ reason: 'ExitCode', message: String(exitCode) }] },
  };
  const status = exitCode === 0 ? { status: 'Success' } : failure;
  send('error', JSON.stringify({ metadata: {}, ...status }));
  connection.close();
}
