#!/bin/sh
mysql_config_editor set --login-path=first --user=failover --host=192.0.2.31
mysql_config_editor set --login-path=second --user=failover --host=192.0.2.32
mysqlfailover --master=first --slaves=second --daemon=start \
  --exec-before=/opt/failover/deregister-master-db.sh \
  --exec-after=/opt/failover/register-master-db.sh
