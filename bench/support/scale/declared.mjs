// The routes whose cost must grow with the library, and those that the benchmark must not send, by reason.

const byCase = (reasons) =>
  new Map(Object.entries(reasons).flatMap(([reason, cases]) => cases.map((name) => [name, reason])));

/** A case with a query needs its own entry; one sent by another user doesn't. */
export const MUST_GROW = byCase({
  "the response lists them all": [
    "GET /shares",
    "GET /subtitle-files",
    "GET /trash",
    "GET /stringouts",
    "GET /projects/{id}/folders",
    "GET /cluster/backup",
  ],
  "it assesses each file of one page of cards, and the small library doesn't fill a page": ["GET /cards"],
  "demand examines up to 20,000 queued jobs of a class, and this node never runs its queue": [
    "GET /pools",
    "GET /pools/{name}",
    "PATCH /pools/{name}",
  ],
  "`total` counts each link or approval": ["GET /shares?page_size=10", "GET /inbox?approvals=true"],
  "it reads the videos under review": ["GET /videos?review=waiting"],
  "it reads the audit log": ["GET /trail?video=$video", "GET /trail/verification"],
  "it ranks matches from every card": ["GET /videos?q=C0001", "GET /videos?q=harbour"],
  "a forecast evaluates each video": [
    "POST /rules/estimate",
    "POST /rules/{id}/estimate",
    "POST /storage/policies/preview",
  ],
  "it is rare, and reads each file's record": [
    "DELETE /projects/{id}",
    "DELETE /projects/{id}/folders/{folder}",
    "POST /originals/archives/remove",
    "POST /cluster/level",
  ],
  "with an archive, it checks each video's archived path": ["PATCH /projects/{id}/folders/{folder}"],
});

export const NOT_SENT = byCase({
  "it contacts another host": ["POST /speech/download"],
  "it needs the cluster's configuration file": ["POST /cluster/apply/preview"],
  "it stops the node, or changes the kept cluster permanently": [
    "POST /nodes/{name}/restart",
    "DELETE /nodes/{name}",
    "POST /cluster/apply",
    "POST /cluster/ca/rotate",
  ],
});
