export { SteppedClock as ManualClock } from '../../support/stepped-clock.js';
