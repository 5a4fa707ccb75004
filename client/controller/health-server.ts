// Answers the liveness and readiness probes of a controller's Pod.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { inContext } from '../list-watch/errors.ts';

/** Resolves to the function that stops the server. */
export async function startHealthServer(
  port: number,
  isReady: () => boolean,
): Promise<() => Promise<void>> {
  const answer = (path: string | undefined): readonly [code: number, text: string] => {
    if (path === '/healthz') return [200, 'ok'];
    if (path === '/readyz') return isReady() ? [200, 'ok'] : [503, 'not ready'];
    return [404, 'the paths are /healthz and /readyz'];
  };
  const server = createServer((request, response) => {
    const [code, text] = answer(request.url?.split('?')[0]);
    response.writeHead(code, { 'Content-Type': 'text/plain' }).end(`${text}\n`);
  });
  try {
    await once(server.listen(port), 'listening');
  } catch (error) {
    throw inContext('cannot listen on healthPort', error);
  }
  return async () => {
    server.close().closeAllConnections();
    await once(server, 'close');
  };
}
