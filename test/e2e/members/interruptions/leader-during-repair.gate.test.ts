import { describeInterruptedRepair } from './interruptions.ts';

describeInterruptedRepair('leader');
