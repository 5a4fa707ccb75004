// Forces garbage collection, for tests that check that memory is released.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export async function collectGarbage(): Promise<void> {
  setFlagsFromString('--expose-gc');
  // Safe because --expose-gc defines this function.
  const collect = runInNewContext('gc') as () => void;
  // A WeakRef keeps its target alive until the end of the job that last accessed it.
  await new Promise(setImmediate);
  collect();
}
