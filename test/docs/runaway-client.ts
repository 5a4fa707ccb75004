// Fills the server of $KUBECONFIG with ConfigMaps; see procedure.sh.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { ApiClient } from '../support/clients/api-client.ts';

const kubeconfig = readFileSync(process.env['KUBECONFIG']!, 'utf8');
const api = new ApiClient(/server: (\S+)/.exec(kubeconfig)![1]!, kubeconfig);
let remaining = Number(process.argv[2]);
const length = Number(process.argv[3]);
// The database compresses values, so a repeated letter would not fill it.
const noise = hash('shake256', '', { outputEncoding: 'base64', outputLength: length });
const data = { value: noise.slice(0, length) };

async function create(): Promise<void> {
  while (remaining-- > 0) {
    // Long names fill a heap with fewer requests.
    const name = `runaway-${process.pid}-${remaining}-`.padEnd(250, 'x');
    const metadata = { name, labels: { app: 'runaway' } };
    const { code, text } = await api.post('/api/v1/namespaces/default/configmaps', {
      metadata,
      data,
    });
    // On a busy machine, a write can time out during an election.
    if (![201, 503, 504].includes(code)) throw new Error(text);
  }
}

await Promise.all(Array.from({ length: 16 }, create));
api.close();
