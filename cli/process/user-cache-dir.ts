import { homedir } from 'node:os';
import { join } from 'node:path';

/** Returns the directory in which the platform keeps the current user's caches. */
export function userCacheDir(): string {
  const { XDG_CACHE_HOME: chosen = '', LOCALAPPDATA: local = '' } = process.env;
  if (chosen !== '') return chosen;
  if (process.platform === 'win32' && local !== '') return local;
  return process.platform === 'darwin'
    ? join(homedir(), 'Library', 'Caches')
    : join(homedir(), '.cache');
}
