export { SteppedClock as ManualClock } from '../../support/clocks/stepped-clock.ts';
