#!/bin/sh
# A pool of EC2 instances. Needs awscli on the boxes, and a role or keys that may run, tag, describe and terminate instances.
# The launch template names the image, the type and the key pair of --ssh-key.
set -eu
export AWS_DEFAULT_REGION=eu-central-1
template=homeostat
subnet=subnet-0123456789abcdef0
user="admin"

instances() {  # QUERY FILTER...
  query=$1
  shift
  aws ec2 describe-instances --output text --query "Reservations[].Instances[].$query" --filters "$@" \
    "Name=tag:homeostat-pool,Values=$HOMEOSTAT_POOL" "Name=tag:homeostat-cluster,Values=$HOMEOSTAT_CLUSTER" \
    Name=instance-state-name,Values=pending,running,stopping,stopped
}

case $1 in
  list)
    # Not in one pipe, which would turn a failure into an empty list.
    rows=$(instances "[Tags[?Key=='Name']|[0].Value,PrivateIpAddress]")
    echo "$rows" | awk -v user="$user" 'NF { print $1, ($2 == "None" ? "" : user "@" $2) }'
    ;;
  create)
    ids=$(instances InstanceId "Name=tag:Name,Values=$2")
    tags="{Key=Name,Value=$2},{Key=homeostat-pool,Value=$HOMEOSTAT_POOL},{Key=homeostat-cluster,Value=$HOMEOSTAT_CLUSTER}"
    [ -n "$ids" ] || aws ec2 run-instances --launch-template "LaunchTemplateName=$template" --subnet-id "$subnet" \
      --tag-specifications "ResourceType=instance,Tags=[$tags]"
    ;;
  delete)
    ids=$(instances InstanceId "Name=tag:Name,Values=$2")
    # shellcheck disable=SC2086  # one word for each instance
    [ -z "$ids" ] || aws ec2 terminate-instances --instance-ids $ids
    ;;
esac
