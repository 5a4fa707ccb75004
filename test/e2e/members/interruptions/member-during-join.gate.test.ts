import { describeInterruptedJoin } from './interruptions.js';

describeInterruptedJoin('member');
