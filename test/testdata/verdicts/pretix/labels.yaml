application: pretix 2026.10.1 on PostgreSQL, with Celery and Redis
actions:
  create-order:
    request: POST /api/v1/organizers/ORG/events/EVENT/orders/ with send_email
    labels:
      - runs: [6, 8, 10, 42]
        damage: true
        reason: EventOrderViewSet.create stores the OutgoingMail after the order's transaction. The order exists without one, so its confirmation is never sent.
      - runs: [13, 17, 38, 39]
        damage: true
        reason: The worker loses a notify or notify_webhooks job between BRPOP and kombu's unacked hash. LoggingMixin.log_action queues it only once, so a subscriber would never hear of the committed change (none was configured).
      - runs: [1, 3, 35, 36, 37]
        damage: false
        reason: The transaction is rolled back. Only the expiring counter of get_task_priority, caches and Celery's heartbeats are written.
      - runs: [4, 44]
        damage: false
        reason: The order is complete and its mail is sent. Only the history entry that Order.send_mail adds is missing, and the OutgoingMail records the same mail.
      - runs: [30]
        damage: false
        reason: The request fails after the last write of Order.send_mail, so the order and its mail are complete.
      - runs: [12, 16]
        damage: false
        reason: Celery publishes a notify or notify_webhooks job twice. Both have acks_late, so they run at least once by design.
      - runs: [15, 19, 40, 41]
        damage: false
        reason: A notification job stays in kombu's unacked hash, from which QoS.restore_visible delivers it again after the visibility timeout of one hour. The jobs have acks_late, so they may run twice.
      - runs: [24]
        damage: false
        reason: The mail job is published twice, but mail_send_task ignores an OutgoingMail that is already sent.
      - runs: [23, 25, 26, 28, 43]
        damage: false
        reason: The OutgoingMail stays queued, and the periodic task retry_stuck_queued_mails sends it after an hour.
      - runs: [31]
        damage: false
        reason: The OutgoingMail stays in flight, and the periodic task retry_stuck_inflight_mails sends it after an hour.
      - runs: [33]
        damage: false
        reason: mail_send_task retries by design when the response to DATA is lost, so the same mail arrives twice. SMTP cannot deliver exactly once.
      - runs: [5, 7, 9, 11, 14, 18, 20, 21, 22, 27, 29, 32, 34]
        damage: false
        reason: The work is done once. Only Celery's bookkeeping and the quota cache differ, or get_task_priority has moved the busy organizer's jobs to a list of lower priority.
  mark-paid:
    request: POST /api/v1/organizers/ORG/events/EVENT/orders/CODE/mark_paid/, for a pending order
    labels:
      - runs: [1, 3, 5, 7, 9, 13, 14]
        damage: true
        reason: OrderPayment.confirm commits the payment before the transaction of _mark_order_paid. The payment is confirmed, but the order stays pending until expire_orders expires it.
      - runs: [16, 17, 18]
        damage: true
        reason: The order is paid, but TransactionAwareTask never queues its notify and notify_webhooks jobs, so a subscriber would never hear of it (none was configured). Only the mail is repaired, by retry_stuck_queued_mails.
      - runs: [11, 20, 22, 26]
        damage: true
        reason: The worker loses a notify or notify_webhooks job between BRPOP and kombu's unacked hash. LoggingMixin.log_action queues it only once, so a subscriber would never hear of the committed change (none was configured).
      - runs: [10]
        damage: false
        reason: Celery publishes a notify or notify_webhooks job twice. Both have acks_late, so they run at least once by design.
      - runs: [12, 21, 24]
        damage: false
        reason: A notification job stays in kombu's unacked hash, from which QoS.restore_visible delivers it again after the visibility timeout of one hour. The jobs have acks_late, so they may run twice.
      - runs: [23]
        damage: false
        reason: The mail job is published twice, but mail_send_task ignores an OutgoingMail that is already sent.
      - runs: [25, 27, 28, 29, 30]
        damage: false
        reason: The OutgoingMail stays queued, and the periodic task retry_stuck_queued_mails sends it after an hour.
      - runs: [4, 6, 8, 15, 19, 31, 32]
        damage: false
        reason: The work is done once. Only Celery's heartbeats, results and acknowledgements, or expiring caches such as that of QuotaAvailability differ.
  cancel-order:
    request: POST /api/v1/organizers/ORG/events/EVENT/orders/CODE/mark_canceled/, for a pending order
    labels:
      - runs: [4, 5]
        damage: true
        reason: _cancel_order cancels open payments and sends order_canceled after its transaction. The order is canceled with an open payment and without its notification jobs, and the API refuses a retry.
      - runs: [7, 9, 12]
        damage: true
        reason: The worker loses a notify or notify_webhooks job between BRPOP and kombu's unacked hash. LoggingMixin.log_action queues it only once, so a subscriber would never hear of the committed change (none was configured).
      - runs: [1, 3]
        damage: false
        reason: The transaction is rolled back. Only the expiring counter of get_task_priority, caches and Celery's heartbeats are written.
      - runs: [6]
        damage: false
        reason: Celery publishes a notify or notify_webhooks job twice. Both have acks_late, so they run at least once by design.
      - runs: [8, 11]
        damage: false
        reason: A notification job stays in kombu's unacked hash, from which QoS.restore_visible delivers it again after the visibility timeout of one hour. The jobs have acks_late, so they may run twice.
      - runs: [10]
        damage: false
        reason: The mail job is published twice, but mail_send_task ignores an OutgoingMail that is already sent.
      - runs: [13]
        damage: false
        reason: The OutgoingMail stays queued, and the periodic task retry_stuck_queued_mails sends it after an hour.
      - runs: [16, 17]
        damage: false
        reason: The OutgoingMail stays in flight, and the periodic task retry_stuck_inflight_mails sends it after an hour.
      - runs: [18]
        damage: false
        reason: mail_send_task retries by design when the response to DATA is lost, so the same mail arrives twice. SMTP cannot deliver exactly once.
      - runs: [14]
        damage: false
        reason: The request fails after the last commit of _cancel_order, so all writes are there.
      - runs: [19]
        damage: false
        reason: The work is done once. The extra updates are those of mail_send_task retrying the mail of run 18.
      - runs: [2, 15]
        damage: false
        reason: The work is done once. Only Celery's heartbeats, results and acknowledgements, or expiring caches such as that of QuotaAvailability differ.
  checkout:
    request: The shop's pages from the cart to the confirmation, polling for each Celery task as a browser without JavaScript does
    labels:
      - runs: [5, 6]
        damage: true
        reason: Celery publishes the job of AsyncAction.do again, and add_items_to_cart is not idempotent. The cart, and then the order, has two tickets for one click.
      - runs: [30]
        damage: true
        reason: _perform_order stores the OutgoingMail after the order's transaction. The order exists, but the buyer sees an error and an empty cart, and never gets a mail with its link.
      - runs: [32, 34]
        damage: true
        reason: The worker loses a notify or notify_webhooks job between BRPOP and kombu's unacked hash. LoggingMixin.log_action queues it only once, so a subscriber would never hear of the committed change (none was configured).
      - runs: [1, 3, 4, 8, 9, 10, 11, 15, 17, 18, 20, 28, 29]
        damage: false
        reason: The checkout fails without an order. At most a session and a cart remain, which expire and which clean_cart_positions removes.
      - runs: [23, 24]
        damage: false
        reason: The perform_order job is lost or waits in kombu's unacked hash, so AsyncAction keeps showing the waiting page. No order is stored or reported, and the cart can be confirmed again.
      - runs: [21, 26, 27, 40]
        damage: false
        reason: The order is complete and its mail is sent. Only an update of process_initiated is missing, and OrderDetails resumes a payment that lacks this flag.
      - runs: [36]
        damage: false
        reason: The order and its OutgoingMail are stored, and retry_stuck_queued_mails sends the mail after an hour. OrderDetails then resumes the payment.
      - runs: [22]
        damage: false
        reason: perform_order is published twice, but only one order is stored, because the first job has consumed the cart.
      - runs: [31]
        damage: false
        reason: Celery publishes a notify or notify_webhooks job twice. Both have acks_late, so they run at least once by design.
      - runs: [33, 35]
        damage: false
        reason: A notification job stays in kombu's unacked hash, from which QoS.restore_visible delivers it again after the visibility timeout of one hour. The jobs have acks_late, so they may run twice.
      - runs: [37]
        damage: false
        reason: The mail job is published twice, but mail_send_task ignores an OutgoingMail that is already sent.
      - runs: [38, 39]
        damage: false
        reason: The OutgoingMail stays queued, and the periodic task retry_stuck_queued_mails sends it after an hour.
      - runs: [7, 12, 13, 14, 16, 19, 25, 41, 42, 43]
        damage: false
        reason: The work is done once. Only Celery's heartbeats, results and acknowledgements, or expiring caches such as that of QuotaAvailability differ.
  create-gift-card:
    request: POST /api/v1/organizers/ORG/giftcards/
    labels:
      - runs: [4]
        damage: true
        reason: GiftCardViewSet.perform_create has committed the card, but TransactionAwareTask never queues its notify_webhooks jobs, so a subscriber would never hear of it (none was configured).
      - runs: [7, 9]
        damage: true
        reason: The worker loses a notify or notify_webhooks job between BRPOP and kombu's unacked hash. LoggingMixin.log_action queues it only once, so a subscriber would never hear of the committed change (none was configured).
      - runs: [1, 3, 14]
        damage: false
        reason: The transaction is rolled back. Only the expiring counter of get_task_priority, caches and Celery's heartbeats are written.
      - runs: [6]
        damage: false
        reason: Celery publishes a notify or notify_webhooks job twice. Both have acks_late, so they run at least once by design.
      - runs: [8, 10, 15]
        damage: false
        reason: A notification job stays in kombu's unacked hash, from which QoS.restore_visible delivers it again after the visibility timeout of one hour. The jobs have acks_late, so they may run twice.
      - runs: [5, 11, 12, 13, 16, 17]
        damage: false
        reason: The work is done once. Only Celery's heartbeats, results and acknowledgements, or expiring caches such as that of QuotaAvailability differ.
