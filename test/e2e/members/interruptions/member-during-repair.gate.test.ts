import { describeInterruptedRepair } from './interruptions.ts';

describeInterruptedRepair('member');
