import { testRecording } from './test-recording.ts';

testRecording('admission-plugins');
