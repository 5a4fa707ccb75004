// The child process of the data directory lock tests. It takes the lock, prints one line and holds
// the lock until it is killed.
import { createServer } from 'node:net';
import { lockDataDir } from '../../store/data-dir.ts';

const [, , dataDir = ''] = process.argv;
try {
  await lockDataDir(dataDir);
  console.log('locked');
  createServer().listen(0, '127.0.0.1');
} catch (error) {
  console.log(error instanceof Error ? error.message : error);
}
