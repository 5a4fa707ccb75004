// A running `frontdesk open` process and HTTPS requests to it.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text as textOf } from 'node:stream/consumers';
import { program } from '../program.ts';

export async function openBackupProcess(args: readonly string[], env = process.env) {
  const child = spawn(process.execPath, [program, 'open', ...args], { env });
  const output = { stdout: '', stderr: '' };
  child.stderr.on('data', (chunk: Buffer) => (output.stderr += chunk.toString()));
  const closed = once(child, 'close');
  const kubeconfigPath = await new Promise<string>((resolve, reject) => {
    child.stdout.on('data', (chunk: Buffer) => {
      output.stdout += chunk.toString();
      const path = /export KUBECONFIG=(.+)\n/.exec(output.stdout)?.[1];
      if (path !== undefined) resolve(path);
    });
    void closed.then(() => {
      reject(new Error(output.stderr));
    });
  });
  const client = clientOf(kubeconfigPath);
  return {
    ...client,
    child,
    output,
    kubeconfigPath,
    async stop(signal: NodeJS.Signals = 'SIGINT'): Promise<unknown> {
      client.agent.destroy();
      child.kill(signal);
      return (await closed)[0];
    },
  };
}

/** Sends requests with the credentials of a kubeconfig that frontdesk wrote. */
export function clientOf(kubeconfigPath: string) {
  const kubeconfig = readFileSync(kubeconfigPath, 'utf8');
  const field = (name: string) => new RegExp(`${name}: (\\S+)`).exec(kubeconfig)?.[1] ?? '';
  const pem = (name: string) => Buffer.from(field(name), 'base64');
  const url = field('server');
  const agent = new Agent({
    keepAlive: true,
    ca: pem('certificate-authority-data'),
    cert: pem('client-certificate-data'),
    key: pem('client-key-data'),
  });
  const stream = async (path: string, method = 'GET', body?: object): Promise<IncomingMessage> => {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const sent = request(url + path, { agent, method, headers: { 'content-type': type } });
    sent.end(body && JSON.stringify(body));
    return (await once(sent, 'response'))[0] as IncomingMessage;
  };
  const send = async (path: string, method?: string, body?: object) => {
    const response = await stream(path, method, body);
    const json = JSON.parse(await textOf(response)) as Body;
    return { code: response.statusCode, warning: response.headers.warning, json };
  };
  return { url, agent, stream, send };
}

interface Body {
  readonly [field: string]: unknown;
  readonly message?: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly items: readonly Body[];
}
