// Records the data directories of three members from a built checkout of a release:
//
//   node test/store/upgrade/record-cluster.ts CHECKOUT COMMIT
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { archiveFixture } from './server.ts';
import { names, recordedPeerUrls, ThreeMembers } from './three-members.ts';

const [checkout, commit] = process.argv.slice(2);
const directory = mkdtempSync(join(tmpdir(), 'frontdesk-record-'));
const cluster = new ThreeMembers(directory, recordedPeerUrls);

await cluster.startAll(resolve(checkout, 'dist/bundle/frontdesk/main.js'));
for (const name of names) await cluster.put(name, `written through ${name}`);
await cluster.stop('c');
await cluster.put('a', 'written while c was stopped');
writeFileSync(join(directory, 'expected.json'), JSON.stringify(await cluster.readAll('a')));
await cluster.killAll();

archiveFixture(`cluster-${commit}.tgz`, directory, [...names, 'expected.json']);
rmSync(directory, { recursive: true });
