// The first program inside the sandbox of a controller. The sandbox has its own
// network, so this program relays TCP ports through Unix sockets: outwards to the API server, and
// inwards to the controller's webhooks. It then runs the controller and exits as it does.
//
// The build bundles it as dist/bundle/sandbox-main.cjs. Its last argument is a `SandboxInput` in
// JSON.
import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { constants } from 'node:os';
import { ignoreDebugSignal } from '../../../runtime/process/ignore-debug-signal.ts';
import { restoreNodeVariables } from './node-variables.ts';
import { startRelay } from './relay.ts';

export interface SandboxInput {
  /** The API server's port, which is the same inside and outside. */
  readonly api: { readonly port: number; readonly socket: string };
  /** The controller's ports that are reached from outside. */
  readonly exposed: readonly { readonly port: number; readonly socket: string }[];
  readonly command: readonly string[];
}

// The exit codes are those of a shell.
const cannotStartExitCode = 127;
const exitCodeOfSignal = (signal: NodeJS.Signals): number => 128 + constants.signals[signal];

async function main({ api, exposed, command }: SandboxInput): Promise<void> {
  // A relay listens at its first address, and forwards to its second.
  await startRelay({ host: '127.0.0.1', port: api.port }, { path: api.socket });
  for (const { port, socket } of exposed) {
    // An earlier sandbox that was killed may have left its socket behind.
    rmSync(socket, { force: true });
    await startRelay({ path: socket }, { host: '127.0.0.1', port });
  }
  const [program = '', ...args] = command;
  spawn(program, args, { stdio: 'inherit', env: restoreNodeVariables(process.env) })
    .on('error', ({ message }) => {
      process.stderr.write(`${message}\n`);
      process.exit(cannotStartExitCode);
    })
    .on('exit', (code, signal) => process.exit(code ?? exitCodeOfSignal(signal ?? 'SIGKILL')));
}

ignoreDebugSignal();
// Safe because controller-sandbox.ts writes the argument.
void main(JSON.parse(process.argv.at(-1) ?? '') as SandboxInput);
