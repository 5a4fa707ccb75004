// A fake clock for components that use real sockets and files. Time passes only while the process
// has nothing else to do, so a slow disk, a busy core or a pause cannot expire a request. A test of
// a timeout calls pause(), and then advances the clock itself.
import { performance } from 'node:perf_hooks';
import { SteppedClock } from './stepped-clock.ts';

/** The real time between two checks for work. */
const checkIntervalMs = 3;
/** The fake time that one idle interval adds, however long the interval really was. */
const stepMs = 50;
/** An event loop that is busier than this is still handling the effects of the last step. */
const maxIdleUtilization = 0.5;

const isWaitingForFile = () =>
  process.getActiveResourcesInfo().some((resource) => resource.startsWith('FSReq'));

export class IdleClock extends SteppedClock {
  #interval: NodeJS.Timeout | undefined;

  /** Lets time pass whenever the process is idle, until pause() is called. */
  resume(): void {
    let lastCheck = performance.eventLoopUtilization();
    this.#interval ??= setInterval(() => {
      const { utilization } = performance.eventLoopUtilization(lastCheck);
      lastCheck = performance.eventLoopUtilization();
      const isIdle = utilization <= maxIdleUtilization && !isWaitingForFile();
      // A timer without a delay is due even if no time passes.
      this.advance(isIdle ? stepMs : 0);
    }, checkIntervalMs).unref();
  }

  pause(): void {
    clearInterval(this.#interval);
    this.#interval = undefined;
  }
}
