// Gives each Widget a Pod, and sets it up over a connection or, with "exec", with a command.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, follow, has, namespace, widgets } from '../client.js';

const pods = `/api/v1/${namespace}/pods`;
const cache = new Map();

async function setUp() {
  const spec = { containers: [{ name: 'db', image: 'db' }], setHostnameAsFQDN: true };
  await call('POST', pods, { metadata: { name: 'db' }, spec });
  const readStatus = async () => (await call('GET', `${pods}/db`)).status;
  while ((await readStatus()).phase !== 'Running') await sleep(100);
  if (has('exec')) return execFileSync(process.env.KUBECTL, ['exec', 'db', '--', 'init-db']);
  const { podIP } = await readStatus();
  while (cache.size > 0) {
    const socket = connect(6379, podIP);
    socket.write('PING\n');
    await once(socket, 'data').catch((error) => console.log('ERROR', error.message));
    await sleep(150);
  }
}

let work;
await follow(widgets, cache, () => {
  if (cache.size > 0) work ??= setUp().catch(() => console.log('the set-up has failed'));
});
