import { testRecording } from './test-recording.ts';

testRecording('flow-control');
