import { testRecording } from './test-recording.ts';

testRecording('authentication');
