import { describeInterruptedRepair } from './interruptions.js';

describeInterruptedRepair('leader');
