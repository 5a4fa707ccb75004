// The child process of the data directory lock tests. It takes the lock, prints one line and holds
// the lock until it is killed.
import { createServer } from 'node:net';
import { lockDataFolder } from '../../store/data-dir.js';

const [, , folder = ''] = process.argv;
try {
  await lockDataFolder(folder);
  console.log('locked');
  createServer().listen(0, '127.0.0.1');
} catch (error) {
  console.log(error instanceof Error ? error.message : error);
}
