import { describeInterruptedRepair } from './interruptions.js';

describeInterruptedRepair('member');
