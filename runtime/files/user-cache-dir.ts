// Locates the user's cache directory on Linux, macOS and Windows.
import { homedir } from 'node:os';
import { join } from 'node:path';

/** Returns the directory in which the platform keeps the current user's caches. */
export function userCacheDir(): string {
  const { XDG_CACHE_HOME: xdgCacheHome = '', LOCALAPPDATA: localAppData = '' } = process.env;
  if (xdgCacheHome !== '') return xdgCacheHome;
  if (process.platform === 'win32' && localAppData !== '') return localAppData;
  return process.platform === 'darwin'
    ? join(homedir(), 'Library', 'Caches')
    : join(homedir(), '.cache');
}
