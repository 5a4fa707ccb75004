import { systemClock } from '../../../runtime/time/clock.ts';
import { recoverDataDir } from '../../../store/index.ts';
import { Random } from '../../store-simulation/random.ts';

/** Each recovery in a process chooses other IDs. */
let seed = process.pid;

/** Works like `frontdesk recover --force`, without any output. */
export const forceRecover = (dataDir: string, from?: string) =>
  recoverDataDir(
    {
      dataDir,
      from,
      isForced: true,
      describeValue: () => ({}),
      onProgress: () => undefined,
      onWarning: () => undefined,
    },
    { clock: systemClock, random: new Random(seed++).next },
  );
