// Keeps a controller that ignores KUBECONFIG away from the user's own cluster. Many programs that
// follow client-go's examples read ~/.kube/config unless a flag names another file. A sandbox hides
// that file itself, so this is for a run without one.
import { existsSync } from 'node:fs';
import { mkdir, readdir, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { isWindows } from '../../../runtime/process/programs.ts';

/**
 * Returns the variables that give the controller a home directory without `.kube`. It has a link to
 * each other entry of the user's, so that caches, version managers and settings keep working.
 * Windows is left out, because creating a link needs a privilege there.
 */
export async function hideHomeKubeconfig(runDirectory: string): Promise<NodeJS.ProcessEnv> {
  const realHome = homedir();
  if (isWindows || !existsSync(join(realHome, '.kube', 'config'))) return {};
  const home = join(runDirectory, 'home');
  await mkdir(home);
  const names = (await readdir(realHome)).filter((name) => name !== '.kube');
  await Promise.all(names.map((name) => symlink(join(realHome, name), join(home, name))));
  return { HOME: home };
}
