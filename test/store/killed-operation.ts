// A program that runs one operation in the working directory, and kills itself at the given step.
// The steps are the moments before and after each change to the names in the data directory `c`.
import fs from 'node:fs';
import { relative } from 'node:path';
import { openMember, restoreBackup } from '../../store/index.ts';
import { TestNodes } from './member/test-nodes.ts';
import { forceRecover } from './recovery/force-recover.ts';

const [operation, step, peerUrls] = process.argv.slice(2);
let stepsLeft = Number(step);
const takeStep = () => stepsLeft-- === 0 && process.kill(process.pid, 'SIGKILL');

/** Lock files hold no data. Within a staged `member`, the creation of the WAL stands for all steps. */
const isStep = (path: string) =>
  /^c\/member(\/.*|\.[^/]+|\..*\.wal\.tmp)?$/.test(relative('.', path)) && !path.endsWith('-lock');

for (const name of ['mkdirSync', 'renameSync', 'rmSync']) {
  const original = fs[name];
  fs[name] = (path, ...args) => {
    const changes = isStep(path) && fs.existsSync(path) !== (name === 'mkdirSync');
    // Files are written between these calls, but only a rename can make such a write count.
    if (changes && name === 'renameSync') takeStep();
    const result = original(path, ...args);
    if (changes) takeStep();
    return result;
  };
}

const operations = {
  restore: () =>
    restoreBackup({
      file: 'backup.db',
      dataDir: 'c',
      name: 'default',
      initialCluster: [{ name: 'default', peerUrls: ['http://localhost:2380'] }],
      clusterToken: 'token',
      skipHashCheck: false,
      bumpRevision: 0,
    }),
  recover: () => forceRecover('c'),
  'recover --from': () => forceRecover('c', 'backup.db'),
  'start alone': () => openMember({ dataDir: 'c', onFatal: () => process.exit(1) }),
  'start all': () => {
    const nodes = new TestNodes();
    for (const [name, url] of JSON.parse(peerUrls)) nodes.urls.set(name, url);
    return Promise.all([...nodes.urls.keys()].map((name) => nodes.start(name, { dataDir: name })));
  },
};

await operations[operation]();
process.exit(0);
