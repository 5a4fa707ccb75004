// The terms and definitions in docs/lessons/glossary.md, by topic.
export const glossary = {
  Kubernetes: {
    Admission: 'Plugins in the API server that can change or reject an object before it is stored.',
    'API server':
      'The HTTP server through which clients read and write objects. The standard one is kube-apiserver.',
    Authentication: 'Establishing which user sent a request.',
    Authorization:
      'Deciding whether that user may make the request, usually by role-based access control (RBAC).',
    'Background writes': 'The API server’s own writes, such as Lease renewals.',
    ConfigMap: 'An object that holds configuration data as named values.',
    Controller: 'A program that watches objects and works to make the cluster match them.',
    Deployment:
      'An object that asks for a number of identical Pods, which it manages through ReplicaSets.',
    'Field manager': 'A client that owns fields of an object, as recorded in its `managedFields`.',
    Finalizer: 'A name on an object that delays its deletion until a controller removes the name.',
    kubelet: 'The agent on each node that runs its Pods and reports their status.',
    Kubernetes: 'A system that runs containers on a group of machines, called a cluster.',
    Label: 'A key-value pair on an object, by which clients select objects.',
    Namespace: 'A named group of objects.',
    Node: 'A machine that runs Pods.',
    Object: 'A record in the API, such as a Pod or a ConfigMap.',
    'Optimistic concurrency':
      'Updating without locks. An update with a stale resourceVersion fails with 409 Conflict.',
    Pod: 'An object that describes one or more containers that run together.',
    ReplicaSet: 'An object that asks for a number of Pods from one template.',
    Resource: 'A type of object as it is named in URLs and keys, such as `pods`.',
    resourceVersion:
      'The version of an object. It comes from the revision of the object’s last change.',
    Scheduler: 'The program that assigns each new Pod to a node.',
    'Server-side apply': 'A write that merges one field manager’s fields into an object.',
    'Stale cache':
      'A client’s copy of objects that lacks recent changes, because their watch events have not arrived.',
    Validation: 'Checking that the fields of an object have allowed values.',
    Watch: 'A request that stays open and receives an event for each change.',
    'Watch cache':
      'The API server’s in-memory copy of objects and their recent changes, which serves lists and watches.',
  },
  etcd: {
    Compaction: 'Discarding old revisions. A watch from a compacted revision fails with 410 Gone.',
    Defragmentation: 'Rewriting the database file without the space that compaction freed.',
    etcd: 'The replicated key-value store in which most Kubernetes clusters keep their objects.',
    'Key-value store': 'A database that finds each value by a name, its key.',
    'Linearizable read': 'A read that first confirms with a quorum that its data is current.',
    Member: 'One server of the store, with a full copy of the data.',
    Quota: 'The size limit of the database file. Reaching it raises the NOSPACE alarm.',
    Revision: 'A counter for the whole store that increases with each change.',
    'Serializable read': 'A read from one member’s own copy, which can be stale.',
    Snapshot: 'A file with the whole store at one revision.',
    Tombstone: 'The record of a key’s deletion in its history.',
    Transaction:
      'Comparisons and writes that the store performs as one step, as in compare-and-swap.',
    'Write-ahead log (WAL)':
      'The files in which a member saves log entries before it applies them.',
  },
  Raft: {
    Apply: 'To carry out a committed entry on a member’s copy of the data.',
    Candidate: 'A member that is requesting votes in an election.',
    Commit:
      'To make an entry final. The leader commits an entry of its own term, and all before it, once a quorum has it on disk.',
    Consensus: 'Agreement among the members on one ordered log, even if some of them fail.',
    Election:
      'The vote for a new leader. It starts when a follower hears no leader for its election timeout.',
    Follower: 'A member that receives entries from the leader.',
    Heartbeat: 'A regular message that tells the followers that the leader is up.',
    Leader: 'The member that orders writes and replicates them.',
    Learner:
      'A member that receives the log, but has no vote and does not count toward the quorum.',
    'Log index':
      'The position of an entry in the Raft log. It is a different counter from the revision.',
    Partition: 'A network failure that separates some members from the others.',
    'Pre-candidate':
      'A member that asks whether it could win (a pre-vote) before it raises its term.',
    Quorum: 'A majority of the voting members: two of three, or three of five.',
    Raft: 'The consensus algorithm that etcd and frontdesk use.',
    Replication: 'Copying log entries from the leader to the followers.',
    'Split vote': 'An election in which no candidate gets a quorum. Another follows.',
    Term: 'A numbered period that begins with an election and has at most one leader.',
    Voter: 'A member that votes in elections and counts toward the quorum, unlike a learner.',
  },
};
