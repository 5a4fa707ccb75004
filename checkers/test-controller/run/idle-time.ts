// Estimates idle time.
//
// A run proceeds in ticks: it sleeps for `nextTickMs`, and passes what it has observed to `addTick`.
// These functions read no clock and no process state. For example, with ticks of 25 ms:
//
//   During the tick                   idleMs  quietForMs  silentForMs
//   nothing happens                       25          25           25
//   the controller repeats a read         25          25            0
//   nothing happens                       50          50           25
//   the controller changes an object      50           0            0

export interface IdleTime {
  /** The idle time since the run began. */
  readonly idleMs: number;
  /** The idle time since the last activity, such as a change to an object. */
  readonly quietForMs: number;
  /** The idle time since the last activity or request, even a request that changes nothing. */
  readonly silentForMs: number;
  /** The number of ticks that have added idle time since the last busy tick or activity. */
  readonly idleTicks: number;
}

/** A run's observations during one tick. */
export interface Tick {
  readonly elapsedMs: number;
  /** Whether this process's event loop had nothing to do at some point. */
  readonly hadSpareTime: boolean;
  /** Whether the server, the simulation or the controller had work to do. */
  readonly isBusy: boolean;
  /** Whether something happened that can affect the test's result, such as a change to an object. */
  readonly hadActivity: boolean;
  /** Whether the controller finished a request, apart from leader election and Events. */
  readonly hadRequest: boolean;
}

export const noIdleTime: IdleTime = { idleMs: 0, quietForMs: 0, silentForMs: 0, idleTicks: 0 };

export function addTick(time: IdleTime, tick: Tick): IdleTime {
  const { elapsedMs, hadSpareTime, isBusy, hadActivity, hadRequest } = tick;
  const addedMs = isBusy ? 0 : Math.min(elapsedMs, maxIdleMsOfTick(time, hadSpareTime));
  const addedTicks = addedMs > 0 ? 1 : 0;
  return {
    idleMs: time.idleMs + addedMs,
    quietForMs: hadActivity ? 0 : time.quietForMs + addedMs,
    silentForMs: hadActivity || hadRequest ? 0 : time.silentForMs + addedMs,
    idleTicks: isBusy || hadActivity ? 0 : time.idleTicks + addedTicks,
  };
}

/** Starts a new quiet period, after something that no tick observes, such as the end of a fault. */
export const restartQuietPeriod = ({ idleMs }: IdleTime): IdleTime => ({ ...noIdleTime, idleMs });

const maxIdleTicksWithPendingWork = 8;
const maxSilenceWithPendingWorkMs = 3000;

/**
 * Whether work may still be on its way, such as an event that has not reached the controller. Several
 * idle ticks rule that out. So does a long time without activity or requests, which is tested too
 * because background work, such as a lease renewal, keeps resetting `idleTicks`.
 */
const mayHavePendingWork = ({ idleTicks, silentForMs }: IdleTime): boolean =>
  idleTicks <= maxIdleTicksWithPendingWork && silentForMs <= maxSilenceWithPendingWorkMs;

/** The length of a tick while work may be pending. */
export const shortTickMs = 25;
const minLongTickMs = 100;
const maxLongTickMs = 1000;

/**
 * Ticks grow while nothing happens, because many waiting runs would otherwise load this process.
 * After 10 s without activity or requests, for example, a tick lasts 500 ms.
 */
export function nextTickMs(time: IdleTime): number {
  if (mayHavePendingWork(time)) return shortTickMs;
  return Math.min(Math.max(time.silentForMs / 20, minLongTickMs), maxLongTickMs);
}

/** A tick that ends late counts for at most this multiple of its planned length. */
const maxOverrun = { shortTick: 1.2, longTick: 2 };

/**
 * Returns the most that the next tick can add to the idle time. A tick that ends late has been held
 * up by other work, so only a part of the delay counts: a tick of 25 ms that takes 200 ms adds at
 * most 30 ms.
 * @param hadSpareTime False if this process, which hosts the API server, worked throughout the tick.
 */
export function maxIdleMsOfTick(time: IdleTime, hadSpareTime: boolean): number {
  const plannedMs = nextTickMs(time);
  if (mayHavePendingWork(time)) {
    // The controller may have been waiting for this process to finish a TLS handshake or to send an
    // event. That is not idle time.
    if (!hadSpareTime) return 0;
    return maxOverrun.shortTick * plannedMs;
  }
  // With no work pending, the controller is not waiting for this process, whose load presumably
  // comes from other runs. So the tick still counts, though none of its delay does.
  if (!hadSpareTime) return plannedMs;
  return maxOverrun.longTick * plannedMs;
}
