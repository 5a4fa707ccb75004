// Estimates idle time: the time in which the controller and the cluster could act, but do not. Every
// timeout and quiet period of a run is measured in it. A slow machine therefore makes a run longer,
// and does not make a busy controller look finished.
//
// A run samples its state in ticks. They are short while work may be on its way, and long once the
// run is "steady", which means that it has been idle for a while. These functions decide how long the
// next tick lasts, and how much of a finished tick counts. They read no clock and no process state.

export interface IdleTime {
  /** The idle time since the run began. */
  readonly idleMs: number;
  /** The idle time since the last activity, such as a change to an object. */
  readonly quietForMs: number;
  /** The idle time since the last activity or request. A controller that polls is quiet, not silent. */
  readonly silentForMs: number;
  /** The number of idle ticks since the last busy one. */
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

/** The length of a tick while work may be on its way. A steady run has long ticks. */
export const shortTickMs = 25;
const minLongTickMs = 100;
const maxLongTickMs = 1000;
const idleTicksUntilSteady = 8;
const silenceUntilSteadyMs = 3000;
/** A tick that ends late counts for at most this multiple of its planned length. */
const maxOverrun = { shortTick: 1.2, longTick: 2 };

/**
 * A run is steady if nothing suggests that work is on its way. After a long silence it stays steady,
 * even if background work such as a lease renewal makes single ticks busy.
 */
const isSteady = ({ idleTicks, silentForMs }: IdleTime): boolean =>
  idleTicks > idleTicksUntilSteady || silentForMs > silenceUntilSteadyMs;

/**
 * Ticks grow with the silence, because many waiting runs would otherwise keep this process busy.
 * After 10 s of silence, for example, a tick lasts 500 ms.
 */
export function nextTickMs(time: IdleTime): number {
  if (!isSteady(time)) return shortTickMs;
  return Math.min(Math.max(time.silentForMs / 20, minLongTickMs), maxLongTickMs);
}

/**
 * Returns the most that the next tick can add to the idle time. A tick that ends late has been held
 * up by other work, so only a part of the delay counts: a tick of 25 ms that takes 200 ms adds at
 * most 30 ms.
 */
export function maxIdleMsOfTick(time: IdleTime, hadSpareTime: boolean): number {
  const plannedMs = nextTickMs(time);
  if (isSteady(time)) return hadSpareTime ? maxOverrun.longTick * plannedMs : plannedMs;
  // If this process had no spare time, the controller may have been waiting for it to finish a TLS
  // handshake or to send an event. That is not idle time.
  return hadSpareTime ? maxOverrun.shortTick * plannedMs : 0;
}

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
