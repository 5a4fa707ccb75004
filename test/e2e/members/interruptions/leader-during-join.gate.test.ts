import { describeInterruptedJoin } from './interruptions.ts';

describeInterruptedJoin('leader');
