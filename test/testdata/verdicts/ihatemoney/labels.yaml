application: ihatemoney 7.2.1 on PostgreSQL
actions:
  add-member: { request: POST /api/projects/ID/members }
  create-bill: { request: POST /api/projects/ID/bills }
  create-project: { request: 'POST /api/projects, without mail' }
  delete-bill: { request: 'DELETE /api/projects/ID/bills/ID, after prepare has created the bill' }
