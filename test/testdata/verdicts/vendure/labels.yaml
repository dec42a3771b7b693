application: Vendure 3.7.3 on PostgreSQL, with its worker and SQL job queue
actions:
  add-item: { request: 'addItemToOrder, after prepare has created the cart' }
  create-product:
    request: createProduct, after prepare has logged in
    labels:
      - runs: [1]
        damage: false
        reason: Only the session was updated, before the mutation began.
      - runs: [3]
        damage: true
        reason: DefaultSearchPlugin queues its job after the commit, so the product never reaches the search index.
      - runs: [4]
        damage: true
        reason: The subscriber to ProductEvent does not catch the error. The server exits before CollectionService queues its job.
  register-customer:
    request: registerCustomerAccount
    labels:
      - runs: [1, 6]
        damage: true
        reason: EmailPlugin queues its job after the commit, so the customer gets no verification mail.
      - runs: [3, 8]
        damage: true
        reason: The job stays RUNNING, and getNextAndSetAsRunning takes only PENDING and RETRYING jobs, so the mail is never sent.
      - runs: [4]
        damage: false
        reason: EmailPlugin retries by design. SMTP cannot deliver exactly once, and both mails have the same token.
      - runs: [7, 9]
        damage: false
        reason: The worker takes the job again, and sends the mail once.
