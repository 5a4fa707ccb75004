import { describeInterruptedJoin } from './interruptions.ts';

describeInterruptedJoin('member');
