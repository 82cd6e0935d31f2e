hosts: [p, q, r, s]
mysql: {pages: [p, q]}
mysqlfailover: {monitor: r}
redis: {views: [q, r]}
sentinel: {views: {processes: [q, r, s]}}
applications: {wiki: {instances: [r, s], stores: [pages, views]}}
