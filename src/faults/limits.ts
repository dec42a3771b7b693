/** How far faults can go, whoever asks for them. Pure. */

/** The longest delay. To Raft, a slower link looks like a cut one. */
export const delayMaxMs = 60_000;
/** The longest time after which a fault heals by itself. */
export const forMaxMs = 24 * 60 * 60_000;
/** The shortest time for which a flapping fault is there. Nothing would be seen of a shorter one. */
export const flapMinMs = 20;
/** The shortest time between two elections. Leaders that change more often never get to do anything. */
export const everyMinMs = 100;
/** The farthest jump of a clock. */
export const jumpMaxMs = 10 * 365 * 24 * 3_600_000;
/** How much too fast or slow a clock can be. */
export const driftMax = 0.9;
/** The smallest share that `clusterctl fault` can name: 0.0001 %. */
export const shareMin = 0.000001;
/** How many more files a limit can leave. */
export const moreFilesMax = 999_999;
/** How many more bytes a limit can leave. */
export const moreBytesMax = 999_999 * 1024 ** 3;
/** The errors with which syncs can fail. */
export const diskErrors = ['EIO', 'ENOSPC', 'EDQUOT', 'EROFS'] as const;
/** The type of a Raft message, such as `MsgApp`. */
export const messageType = /^Msg[A-Za-z]+$/;
